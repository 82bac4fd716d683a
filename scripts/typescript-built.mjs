// Runs a TypeScript program on the built packages, which load much faster than their sources:
//   node --import ./scripts/typescript-built.mjs program.ts
// Without the `resolve` hook, the names of our packages lead to their `dist` folders.
import * as module from 'node:module'

const hooks = new URL('typescript-hooks.mjs', import.meta.url)
const onlyLoad = `export { load } from ${JSON.stringify(hooks)}`
if (module.registerHooks) module.registerHooks({ load: (await import(hooks)).load })
else module.register(`data:text/javascript,${encodeURIComponent(onlyLoad)}`)
