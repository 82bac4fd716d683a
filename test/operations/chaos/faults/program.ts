import { join } from 'node:path'
import { Process } from '../../../support/index.ts'
import type { World } from '../world/world.ts'

/** Runs a program of this folder on the host that is no member's. @returns what ends it */
export function runOutside(
  { outsider }: World,
  file: string,
  ...words: readonly string[]
): () => Promise<void> {
  const program = join(import.meta.dirname, file)
  const running = new Process([process.execPath, program, ...words], { name: file, host: outsider })
  return () => running.kill()
}
