import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { PageSource } from './page-files.ts'

/**
 * Returns the folder of the built dashboard, if there is one. In a source checkout it is in the
 * dashboard package, and in an installation it is in the agent's package. The executable's build
 * replaces this module with one that returns the embedded files.
 */
export function builtPage(): PageSource | undefined {
  try {
    return dirname(createRequire(import.meta.url).resolve('@hearsay/dashboard/page/index.html'))
  } catch {
    const installed = fileURLToPath(new URL('./page', import.meta.url))
    return existsSync(installed) ? installed : undefined
  }
}
