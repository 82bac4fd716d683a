import { join } from 'node:path'
import { sources } from '../../../scripts/typescript-hooks.mjs'

/** Lets Vite take our packages from their sources. */
export const alias = [...sources].map(([name, path]) => ({
  find: new RegExp(`^${RegExp.escape(name)}$`),
  replacement: join(import.meta.dirname, '../../../scripts', path),
}))
