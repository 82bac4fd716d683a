// `node:fs` for this checkout's storage: the real calls on a mount, with the faults of its disk.
import fs from 'node:fs'
import { join } from 'node:path'
import { currentProcess } from '../scheduler.ts'
import { DATA, systemError } from './disk.ts'
import type { Mount } from './mount.ts'

/** A process can die before each operation. Its code then runs on, but can change nothing. */
export function operation(name: string): Mount {
  const process = currentProcess()
  const mount = process.disk.mounted as Mount
  if (process.isAlive) process.reach(name.replaceAll(mount.path, '/data'))
  if (!process.isAlive) throw new Error('The process has died.')
  return mount
}

function writing(name: string): Mount {
  const mount = operation(name)
  mount.process.disk.checkWritable(DATA)
  return mount
}

const paths = new Map<number, string>()
const pathOf = (file: string | number): string =>
  typeof file === 'number' ? (paths.get(file) as string) : file

function changing<Rest extends unknown[]>(change: (file: never, ...rest: Rest) => unknown) {
  return (file: string | number, ...rest: Rest): unknown => {
    writing(`write ${pathOf(file)}`).changes(pathOf(file))
    return change(file as never, ...rest)
  }
}

function sync(descriptor: number): void {
  writing(`sync ${pathOf(descriptor)}`).synced(pathOf(descriptor))
}

function openSync(path: string, flags: string | number = 'r', mode?: number): number {
  const mount = (flags === 'r' || fs.existsSync(path) ? operation : writing)(`open ${path}`)
  if (String(flags).startsWith('w')) mount.changes(path)
  const descriptor = fs.openSync(path, flags, mode)
  paths.set(descriptor, path)
  mount.leftOpen.set(descriptor, () => fs.closeSync(descriptor))
  return descriptor
}

function closeSync(descriptor: number): void {
  const { isAlive, disk } = currentProcess()
  if (isAlive && (disk.mounted as Mount).leftOpen.delete(descriptor)) fs.closeSync(descriptor)
}

function writeFileSync(
  file: string | number,
  data: string | Uint8Array,
  options?: { flag?: string; flush?: boolean },
): void {
  const descriptor = typeof file === 'number' ? file : openSync(file, options?.flag ?? 'w')
  try {
    changing(fs.writeFileSync)(descriptor, data)
    if (options?.flush === true) sync(descriptor)
  } finally {
    if (descriptor !== file) closeSync(descriptor)
  }
}

/** Removing a folder takes a step for each file, so that a process can leave half of one. */
function rmSync(path: string, options?: fs.RmOptions): void {
  if (options?.recursive === true && fs.statSync(path, { throwIfNoEntry: false })?.isDirectory())
    for (const name of readdirSync(path)) rmSync(join(path, name as string), options)
  if (options?.force === true && !fs.existsSync(path)) return
  operation(`remove ${path}`).synced(path)
  fs.rmSync(path, options)
}

/** The order of the names must not depend on the real file system. */
function readdirSync(path: string, options?: { withFileTypes: true }): unknown[] {
  operation(`list ${path}`)
  if (options === undefined) return fs.readdirSync(path).sort()
  return fs.readdirSync(path, options).sort((one, other) => (one.name < other.name ? -1 : 1))
}

const calls = {
  constants: fs.constants,
  existsSync: fs.existsSync,
  statSync: fs.statSync,
  fstatSync: fs.fstatSync,
  lstatSync: fs.lstatSync,
  realpathSync: fs.realpathSync,
  readSync: fs.readSync,
  chmodSync: fs.chmodSync,
  openSync,
  closeSync,
  readdirSync,
  rmSync,
  unlinkSync: rmSync,
  writeFileSync,
  appendFileSync: (path: string, data: Uint8Array): void =>
    writeFileSync(path, data, { flag: 'a' }),
  writeSync: changing(fs.writeSync),
  ftruncateSync: changing(fs.ftruncateSync),
  truncateSync: changing(fs.truncateSync),
  fsyncSync: sync,
  fdatasyncSync: sync,
  statfsSync: (): object => ({
    bsize: 4_096,
    bavail: currentProcess().disk.failure === 'full' ? 0 : 2 ** 20,
  }),
  readFileSync(path: string, encoding?: BufferEncoding): unknown {
    // The ids of virtual processes mean nothing to the real system.
    if (path.startsWith('/proc')) throw systemError('ENOENT', 'no such file or directory', path)
    operation(`read ${path}`)
    return fs.readFileSync(path, { encoding })
  },
  mkdirSync(path: string, options?: fs.MakeDirectoryOptions): void {
    writing(`create ${path}`)
    fs.mkdirSync(path, options)
  },
  linkSync(from: string, to: string): void {
    writing(`link ${to}`)
    fs.linkSync(from, to)
  },
  renameSync(from: string, to: string): void {
    operation(`rename ${from} to ${to}`).synced(to)
    fs.renameSync(from, to)
  },
}

/** The storage catches many errors, so a call that is missing here has to end the search. */
export const realFileSystem = new Proxy(calls, {
  get(target, name): unknown {
    if (name in target || !(name in fs)) return Reflect.get(target, name)
    const error = new Error(`The fault search has no model of fs.${String(name)}.`)
    process.nextTick(() => {
      throw error
    })
    throw error
  },
})
