// The calls of `node:fs` that the last release makes, on the disk of the calling process.
import { currentProcess } from '../scheduler.ts'
import { type Disk, type File, newFile, systemError } from './disk.ts'

function call<Result>(name: string, operation: (disk: Disk) => Result): Promise<Result> {
  const process = currentProcess()
  return process.operate(name, () => operation(process.disk))
}

function openFile(disk: Disk, path: string, flags: string): File {
  if (flags.startsWith('r')) return disk.find(path) instanceof Map ? newFile() : disk.file(path)
  if (flags.includes('x') || disk.find(path) === undefined) return disk.create(path, newFile())
  return Object.assign(disk.file(path), { text: '', syncedText: '' })
}

function write(disk: Disk, path: string, file: File, text: string): void {
  disk.checkWritable(path)
  file.text = text + file.text.slice(text.length)
}

function handleOf(path: string, file: File): object {
  const writeText = (text: string): Promise<void> =>
    call(`write ${path}`, (disk) => write(disk, path, file, text))
  const sync = (): Promise<void> =>
    call(`sync ${path}`, (disk) => {
      disk.checkWritable(path)
      file.syncedText = file.text
    })
  const close = (): Promise<void> => Promise.resolve()
  return {
    write: writeText,
    writeFile: writeText,
    sync,
    datasync: sync,
    close,
    [Symbol.asyncDispose]: close,
  }
}

function link(from: string, to: string): Promise<void> {
  return call(`link ${to}`, (disk) => void disk.create(to, disk.file(from)))
}

export const fileSystem = {
  existsSync: (path: string): boolean => currentProcess().disk.find(path) !== undefined,
  mkdirSync: (path: string): void => void currentProcess().disk.create(path, new Map()),
  readFileSync: (path: string): string => currentProcess().disk.file(path).text,
}

export const fileSystemPromises = {
  link,
  symlink: link,
  // This disk has no permissions.
  chmod: (): Promise<void> => Promise.resolve(),
  copyFile: (from: string, to: string): Promise<void> =>
    call(`copy ${to}`, (disk) => void disk.create(to, { ...disk.file(from) })),
  mkdtemp: (prefix: string): Promise<string> =>
    call(`mkdtemp ${prefix}`, (disk) => {
      let number = 0
      while (disk.find(`${prefix}${number}`) !== undefined) number++
      disk.create(`${prefix}${number}`, new Map())
      return `${prefix}${number}`
    }),
  open: (path: string, flags = 'r'): Promise<object> =>
    call(`open ${path}`, (disk) => handleOf(path, openFile(disk, path, flags))),
  readFile: (path: string): Promise<string> => call(`read ${path}`, (disk) => disk.file(path).text),
  writeFile: async (path: string, text: string, options?: { flush?: boolean }): Promise<void> => {
    const file = await call(`create ${path}`, (disk) => openFile(disk, path, 'w'))
    await call(`write ${path}`, (disk) => write(disk, path, file, text))
    if (options?.flush === true) file.syncedText = file.text
  },
  readdir: (path: string, options?: { withFileTypes?: boolean }): Promise<unknown[]> =>
    call(`list ${path}`, (disk) =>
      Array.from(disk.folder(path), ([name, node]) =>
        options?.withFileTypes === true
          ? { name, isFile: () => !(node instanceof Map), isSymbolicLink: () => false }
          : name,
      ),
    ),
  rename: (from: string, to: string): Promise<void> =>
    call(`rename ${from} to ${to}`, (disk) => {
      const [node, replaced] = [disk.find(from) ?? disk.file(from), disk.find(to)]
      if (replaced instanceof Map && replaced.size > 0) {
        throw systemError('ENOTEMPTY', 'directory not empty', to)
      }
      disk.place(to, node)
      disk.place(from, undefined)
    }),
  /** Removing a folder takes two steps, so that a process can leave half of one. */
  rm: async (path: string): Promise<void> => {
    const node = currentProcess().disk.find(path)
    if (node instanceof Map && node.size > 1) {
      await call(`remove part of ${path}`, () => node.delete([...node.keys()][0]))
    }
    await call(`remove ${path}`, (disk) => {
      if (disk.find(path) !== undefined) disk.place(path, undefined)
    })
  },
}
