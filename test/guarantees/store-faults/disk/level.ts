// A model of LevelDB's files, in which the last release stores its data, with their awkward sides.
// Opening turns the log into a table and removes the log. A log that lacks batches, or a table with a
// changed byte, is read without an error. An unreadable table fails a scan only at its end. Without
// `CURRENT`, opening discards all tables.
import { dirname } from 'node:path/posix'
import { currentProcess } from '../scheduler.ts'
import { type Change, type Disk, type File, type Folder, newFile } from './disk.ts'

const MAX_TABLES = 4

type Pair = [key: Buffer, value: Buffer]

interface Operation {
  readonly key: Buffer
  readonly value?: Buffer
}

interface ScanOptions {
  readonly gte?: Buffer
  readonly lt?: Buffer
  readonly keyEncoding?: 'utf8'
}

interface WriteOptions {
  readonly sync?: boolean
}

/** The content of `CURRENT`: the tables, oldest first, and the first log that is in none of them. */
interface Manifest {
  readonly tables: readonly string[]
  readonly log: string
}

export class VirtualLevel {
  readonly location: string
  private readonly process = currentProcess()
  private files: File[] = []
  private log = newFile()

  constructor(location: string) {
    this.location = location
  }

  static repair(location: string): Promise<void> {
    const process = currentProcess()
    return process.operate(`repair ${location}`, () => {
      process.disk.checkWritable(location)
      const folder = process.disk.folder(location)
      setManifest(folder, repairedManifest(folder))
    })
  }

  async open({ createIfMissing = true } = {}): Promise<void> {
    const { location, process } = this
    const { disk } = process
    const manifest = await process.operate(`recover ${location}`, () =>
      this.recover(disk, createIfMissing),
    )
    await process.operate(`switch to the new files of ${location}`, () => {
      disk.checkWritable(location)
      const folder = disk.folder(location)
      setManifest(folder, manifest)
      folder.set(manifest.log, this.log)
      for (const name of [...namesIn(folder, '.log'), ...namesIn(folder, '.table')]) {
        if (name !== manifest.log && !manifest.tables.includes(name)) folder.delete(name)
      }
      this.files = [...manifest.tables.map((name) => fileIn(folder, name)), this.log]
    })
  }

  batch(given?: readonly Operation[], options?: WriteOptions): object {
    if (given !== undefined) return this.write(given, options)
    const operations: Operation[] = []
    return {
      put: (key: Buffer, value: Buffer) => operations.push({ key, value }),
      del: (key: Buffer) => operations.push({ key }),
      write: (chained?: WriteOptions) => this.write(operations, chained),
    }
  }

  iterator({ gte, lt, keyEncoding }: ScanOptions = {}): object {
    const { files, location, process } = this
    const [from, to] = [gte?.toString('latin1') ?? '', lt?.toString('latin1') ?? '\u0100']
    const pairs = merged(files).flatMap(([key, value]): Pair[] =>
      value !== undefined && key >= from && key < to ? [[Buffer.from(key, 'latin1'), value]] : [],
    )
    const next = (): [key: Buffer | string, value: Buffer][] => {
      if (pairs.length === 0 && files.some((file) => file.isUnreadable)) {
        throw corruption('not an sstable (bad magic number)')
      }
      const part = pairs.splice(0, process.disk.partSize)
      return keyEncoding === 'utf8' ? part.map(([key, value]) => [key.toString(), value]) : part
    }
    return {
      nextv: () => process.operate(`scan ${location}`, next),
      close: () => Promise.resolve(),
    }
  }

  /** These stores are too small for the storage to ask for a compaction. */
  approximateSize(): Promise<number> {
    return Promise.resolve(0)
  }

  /** 0.7 tries to read the table files itself, and then asks the iterator. */
  getProperty(name: string): string {
    if (name.startsWith('leveldb.num-files-at-level')) return '0'
    throw new Error('The model has no table files.')
  }

  close(): Promise<void> {
    return Promise.resolve()
  }

  private recover(disk: Disk, createIfMissing: boolean): Manifest {
    const { location } = this
    disk.checkWritable(location)
    for (const path of [dirname(location), location]) {
      if (disk.find(path) === undefined) disk.create(path, new Map())
    }
    const folder = disk.folder(location)
    if (!folder.has('CURRENT') && !createIfMissing) {
      throw new Error(`Invalid argument: ${location}: does not exist (create_if_missing is false)`)
    }
    const { tables, log } = manifestOf(folder)
    if (!tables.every((name) => folder.has(name))) throw corruption('1 missing files')
    const isCompacted =
      tables.length >= MAX_TABLES && tables.every((name) => !fileIn(folder, name).isUnreadable)
    const logs = namesIn(folder, '.log').filter((name) => name >= log)
    const changes = merged(
      [...(isCompacted ? tables : []), ...logs].map((name) => fileIn(folder, name)),
    )
    const last = Math.max(0, ...[...folder.keys()].map((name) => Number.parseInt(name, 10) || 0))
    const nameOf = (step: number, ending: string): string =>
      String(last + step).padStart(6, '0') + ending
    const kept = isCompacted ? [] : [...tables]
    if (changes.length > 0) {
      folder.set(nameOf(1, '.table'), newFile({ batches: [changes] }))
      kept.push(nameOf(1, '.table'))
    }
    return { tables: kept, log: nameOf(2, '.log') }
  }

  private write(operations: readonly Operation[], options?: WriteOptions): Promise<void> {
    const { location, log, process } = this
    const changes = operations.map(({ key, value }): Change => [key.toString('latin1'), value])
    return process.operate(`write ${changes.length} records to ${location}`, () => {
      if (process.disk.failure !== 'full') log.batches = [...log.batches, changes]
      process.disk.checkWritable(location)
      log.unsyncedBatches = options?.sync === true ? 0 : log.unsyncedBatches + 1
    })
  }
}

export function namesIn(folder: Folder, ending: string): string[] {
  return [...folder.keys()].filter((name) => name.endsWith(ending)).sort()
}

export function fileIn(folder: Folder, name: string): File {
  return folder.get(name) as File
}

export function manifestOf(folder: Folder): Manifest {
  if (!folder.has('CURRENT')) return { tables: [], log: '' }
  const { text, isUnreadable } = fileIn(folder, 'CURRENT')
  if (isUnreadable) throw corruption('CURRENT file does not end with newline')
  // The storage's repair writes a manifest in the real format, which lists all readable tables.
  return text.startsWith('MANIFEST-') ? repairedManifest(folder) : (JSON.parse(text) as Manifest)
}

function repairedManifest(folder: Folder): Manifest {
  const isReadable = (name: string): boolean => !fileIn(folder, name).isUnreadable
  return { tables: namesIn(folder, '.table').filter(isReadable), log: '' }
}

function setManifest(folder: Folder, manifest: Manifest): void {
  const text = JSON.stringify(manifest)
  folder.set('CURRENT', newFile({ text, syncedText: text }))
}

/** The last change of each key, in the order of the keys. */
function merged(files: readonly File[]): Change[] {
  const latest = new Map<string, Change>()
  for (const { batches, isUnreadable } of files) {
    if (isUnreadable) continue
    for (const batch of batches) for (const change of batch) latest.set(change[0], change)
  }
  return [...latest.values()].sort((one, other) => (one[0] < other[0] ? -1 : 1))
}

function corruption(text: string): Error {
  return Object.assign(new Error(`Corruption: ${text}`), { code: 'LEVEL_CORRUPTION' })
}
