// SQLite needs real files. So while a process of this checkout runs, the data of its disk is in a real
// directory, in memory where the system has such a place. It moves back when the process has died.
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { VirtualProcess } from '../scheduler.ts'
import { type File, type Folder, type Mounted, newFile } from './disk.ts'
import { realFiles } from './level-files.ts'

/** The directories are used again in each run, so that a replay prints the same paths. */
const mounts: Mount[] = []
let scratch: string | undefined

export class Mount implements Mounted {
  readonly process: VirtualProcess
  readonly path: string
  /** Closes the descriptors and connections that the process has left open. */
  readonly leftOpen = new Map<unknown, () => void>()
  /** What a loss of power leaves of each file with unsynced changes, by inode. */
  private readonly syncedTexts = new Map<number, string>()
  /** The model's file for each real file of LevelDB, by name and content. A manifest has none. */
  private readonly models = new Map<string, [string, File] | undefined>()
  private isClosed = false

  constructor(process: VirtualProcess) {
    this.process = process
    const { disk } = process
    mounts[disk.number]?.close()
    mounts[disk.number] = this
    this.path = join(scratchDirectory(), String(disk.number))
    this.write(disk.copyOfData(), this.path)
    disk.mounted = this
  }

  get isInUse(): boolean {
    return this.process.isAlive
  }

  /** Call this before a change that is not synced at once. */
  changes(path: string): void {
    const inode = inodeOf(path)
    if (inode !== undefined && !this.syncedTexts.has(inode))
      this.syncedTexts.set(inode, fs.readFileSync(path, 'latin1'))
  }

  /** Call this after a sync, and before a removal, because a new file may get the same inode. */
  synced(path: string): void {
    if (this.syncedTexts.size > 0) this.syncedTexts.delete(inodeOf(path) ?? -1)
  }

  read(path = this.path): Folder {
    const folder: Folder = new Map()
    for (const name of fs.readdirSync(path).sort()) {
      const stats = fs.statSync(join(path, name))
      if (stats.isDirectory()) {
        folder.set(name, this.read(join(path, name)))
        continue
      }
      const text = stats.size === 0 ? '' : fs.readFileSync(join(path, name), 'latin1')
      const key = /^(\d|CURRENT|MANIFEST)/.test(name) ? `${name} ${text}` : ''
      const model = this.models.get(key)
      if (model !== undefined) folder.set(model[0], { ...model[1] })
      else if (!this.models.has(key))
        folder.set(name, newFile({ text, syncedText: this.syncedTexts.get(stats.ino) ?? text }))
    }
    return folder
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    for (const close of this.leftOpen.values()) close()
    fs.rmSync(this.path, { recursive: true })
  }

  private write(folder: Folder, path: string): void {
    fs.mkdirSync(path)
    for (const [name, node] of folder) {
      if (node instanceof Map) {
        this.write(node, join(path, name))
        continue
      }
      const files = realFiles(folder, name, this.models.size)
      for (const [index, real] of (files ?? []).entries()) {
        fs.writeFileSync(join(path, real.name), real.bytes)
        const key = `${real.name} ${real.bytes.toString('latin1')}`
        this.models.set(key, index === 0 ? [name, node] : undefined)
      }
      if (files !== undefined) continue
      fs.writeFileSync(join(path, name), node.text, 'latin1')
      if (node.syncedText !== node.text)
        this.syncedTexts.set(inodeOf(join(path, name)) as number, node.syncedText)
    }
  }
}

function inodeOf(path: string): number | undefined {
  return fs.statSync(path, { throwIfNoEntry: false })?.ino
}

function scratchDirectory(): string {
  if (scratch !== undefined) return scratch
  scratch = fs.mkdtempSync(join(fs.existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'store-faults-'))
  process.once('exit', removeMounts)
  return scratch
}

/** Removes the real files. That also happens at an exit, which a test runner's worker may skip. */
export function removeMounts(): void {
  for (const mount of mounts.splice(0)) mount?.close()
  if (scratch !== undefined) fs.rmSync(scratch, { recursive: true, force: true })
  scratch = undefined
}
