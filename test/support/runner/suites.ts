import { readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { root } from '../agent.ts'

export interface Suite {
  readonly name: string
  readonly group: string
  readonly files: readonly string[]
}

/** `test/GROUP/NAME.suite.ts` is the suite NAME, and so are all `*.suite.ts` under `test/GROUP/NAME/`. */
export function findSuites(): Suite[] {
  const files = readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => file.endsWith('.suite.ts') && !file.includes('node_modules/'))
    .sort()
  const nameOf = (file: string): string => basename(file.split('/')[1], '.suite.ts')
  return [...new Set(files.map(nameOf))].map((name) => {
    const own = files.filter((file) => nameOf(file) === name)
    return { name, group: own[0].split('/')[0], files: own.map((file) => `test/${file}`) }
  })
}
