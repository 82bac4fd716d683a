/** A put, or without a value a removal. Keys are in Latin-1. */
export type Change = readonly [key: string, value: Buffer | undefined]

/** Hard links share one of these. Its fields are replaced, and never changed in place. */
export interface File {
  text: string
  /** What is left of `text` after a loss of power. */
  syncedText: string
  /** The content of a log or table of LevelDB. */
  batches: readonly (readonly Change[])[]
  /** How many of the last batches a loss of power takes. */
  unsyncedBatches: number
  isUnreadable: boolean
}

export type Folder = Map<string, File | Folder>

/** A real directory that holds the disk's data for one process. */
export interface Mounted {
  readonly isInUse: boolean
  read(): Folder
  close(): void
}

export const DATA = '/data/kv'

export function newFile(fields: Partial<File> = {}): File {
  return {
    text: '',
    syncedText: '',
    batches: [],
    unsyncedBatches: 0,
    isUnreadable: false,
    ...fields,
  }
}

export function systemError(code: string, text: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${text}, '${path}'`), { code })
}

/** The files of one machine. Changes of folders reach the disk in order, as with a journal. */
export class Disk {
  /** `full` refuses a write. `sync` also does, but a commit has reached its log by then. */
  failure: 'full' | 'sync' | undefined
  /** How many records LevelDB reads at a time. With few, a small store takes many steps. */
  readonly partSize: number
  /** Tells the disks of one run apart. */
  readonly number: number
  mounted: Mounted | undefined
  private readonly root: Folder = new Map()

  constructor(number: number, partSize: number) {
    this.number = number
    this.partSize = partSize
    this.root.set('dev', new Map([['shm', new Map()]]))
    this.replaceData(new Map())
  }

  /** Whether the last release refuses the data. */
  get hasNewerFormat(): boolean {
    const format = this.find(`${DATA}/format`) as File | undefined
    return Number.parseInt(format?.text ?? '', 10) > 2
  }

  copyOfData(): Folder {
    return this.mounted?.read() ?? copyOf(this.folder('/data'))
  }

  replaceData(data: Folder): void {
    this.mounted?.close()
    this.mounted = undefined
    this.root.set('data', copyOf(data))
  }

  losePower(folder = this.currentRoot()): void {
    for (const node of folder.values()) {
      if (node instanceof Map) this.losePower(node)
      else {
        node.text = node.syncedText
        node.batches = node.batches.slice(0, node.batches.length - node.unsyncedBatches)
        node.unsyncedBatches = 0
      }
    }
  }

  find(path: string): File | Folder | undefined {
    let node: File | Folder | undefined = this.currentRoot()
    for (const name of path.split('/')) {
      if (name !== '') node = node instanceof Map ? node.get(name) : undefined
    }
    return node
  }

  folder(path: string): Folder {
    const node = this.find(path)
    if (node instanceof Map) return node
    throw systemError('ENOENT', 'no such file or directory', path)
  }

  file(path: string): File {
    const node = this.find(path)
    if (node !== undefined && !(node instanceof Map)) return node
    throw systemError('ENOENT', 'no such file or directory', path)
  }

  /** Without a node, it removes what is there. */
  place(path: string, node: File | Folder | undefined): void {
    const slash = path.lastIndexOf('/')
    const folder = this.folder(path.slice(0, slash))
    if (node === undefined) folder.delete(path.slice(slash + 1))
    else folder.set(path.slice(slash + 1), node)
  }

  create<Node extends File | Folder>(path: string, node: Node): Node {
    if (this.find(path) !== undefined) throw systemError('EEXIST', 'file already exists', path)
    this.checkWritable(path)
    this.place(path, node)
    return node
  }

  checkWritable(path: string): void {
    if (this.failure === undefined || !path.startsWith('/data')) return
    throw this.failure === 'full'
      ? systemError('ENOSPC', 'no space left on device', path)
      : systemError('EIO', 'i/o error', path)
  }

  private currentRoot(): Folder {
    if (this.mounted?.isInUse === false) this.replaceData(this.mounted.read())
    return this.root
  }
}

function copyOf(folder: Folder): Folder {
  const copy: Folder = new Map()
  for (const [name, node] of folder)
    copy.set(name, node instanceof Map ? copyOf(node) : { ...node })
  return copy
}
