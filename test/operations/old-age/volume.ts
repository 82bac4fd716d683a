import { execFileSync } from 'node:child_process'
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { defer, temporaryFolder } from '../../support/index.ts'

/** Mounts a file system of this size in memory until the test ends, and returns its path. */
export function mountVolume(sizeMiB: number): string {
  const volume = temporaryFolder()
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${sizeMiB}m`, 'volume', volume])
  defer(() => execFileSync('umount', ['--lazy', volume]))
  return volume
}

export function resizeVolume(volume: string, sizeMiB: number): void {
  execFileSync('mount', ['-o', `remount,size=${sizeMiB}m`, volume])
}

/** The size of all files in a folder and its subfolders. */
export function bytesIn(folder: string): number {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((name) => statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0)
    .reduce((sum, size) => sum + size, 0)
}
