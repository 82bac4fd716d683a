import { cpSync } from 'node:fs'

export function copyFolder(from: string, to: string): void {
  // Without a filter, some releases of Node 22 and 24 crash on Windows if a path is not ASCII.
  cpSync(from, to, { recursive: true, filter: () => true })
}
