import { execFileSync } from 'node:child_process'
import { closeSync, cpSync, mkdirSync, openSync, readdirSync, rmSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { defer } from '../../../support/index.ts'

const SIZE = '192m'
const FILLING = 'filling'

/** A small file system in memory, of one member. */
export class Disk {
  private readonly path: string

  constructor(path: string) {
    this.path = path
    mkdirSync(path, { recursive: true })
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${SIZE}`, 'chaos', path])
    defer(() => execFileSync('umount', ['--lazy', path]))
  }

  /** Where the agent keeps its data. */
  get data(): string {
    return join(this.path, 'data')
  }

  /** Puts a copy of the data there, in place of what was there. */
  backUp(folder: string): void {
    rmSync(folder, { recursive: true, force: true })
    cpSync(this.data, folder, { recursive: true })
  }

  restore(folder: string): void {
    this.wipe()
    cpSync(folder, this.data, { recursive: true })
  }

  wipe(): void {
    rmSync(this.data, { recursive: true, force: true })
  }

  /** Takes all the room that is left, to the last byte. */
  fill(): void {
    const file = openSync(join(this.path, FILLING), 'a')
    try {
      for (let bytes = 1 << 20; bytes >= 1; bytes >>= 1) writeWhileThereIsRoom(file, bytes)
    } finally {
      closeSync(file)
    }
  }

  free(): void {
    rmSync(join(this.path, FILLING), { force: true })
  }

  get isEmpty(): boolean {
    return readdirSync(this.path).length === 0
  }
}

function writeWhileThereIsRoom(file: number, bytes: number): void {
  const chunk = new Uint8Array(bytes)
  try {
    while (writeSync(file, chunk) === bytes);
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ENOSPC')) throw error
  }
}
