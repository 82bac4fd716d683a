// Runs a program on the TypeScript sources, without a build:
//   node --import ./scripts/typescript.mjs program.ts
import { registerHooks } from 'node:module'
import './compile-cache.mjs'
import { resolve } from './typescript-hooks.mjs'

registerHooks({ resolve })
