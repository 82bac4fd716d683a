import type { Generator } from '../../../../packages/virtual/src/generator.ts'
import { type Change, DATA, type Disk, type File, type Folder } from './disk.ts'
import { fileIn, namesIn } from './level.ts'

const [DATABASE, WAL] = ['store.db', 'store.db-wal']
const SECTOR_BYTES = 4_096

/** In SQLite's files, the database stands for the tables, and the headers for the manifest. */
export const DAMAGES = [
  'unreadable table',
  'missing table',
  'changed byte',
  'lost block',
  'cut log',
  'gap in the log',
  'missing manifest',
  'broken manifest',
  'broken witness',
] as const

export type Damage = (typeof DAMAGES)[number]
type FileDamage = Exclude<Damage, 'broken witness'>

/** Does nothing if the disk has no such file. */
export function damage(disk: Disk, kind: Damage, random: Generator): void {
  const folder = disk.find(`${DATA}/entries`)
  if (!(folder instanceof Map)) return
  if (kind === 'broken witness') {
    if (disk.find(`${DATA}/confirmed`) !== undefined)
      disk.file(`${DATA}/confirmed`).text = 'garbage'
  } else if (folder.has(DATABASE)) damageSqlite(folder, kind, random)
  else damageLevel(folder, kind, random)
}

function damageLevel(folder: Folder, kind: FileDamage, random: Generator): void {
  const logs = namesIn(folder, '.log')
  const tables = namesIn(folder, '.table')
  const change = (names: readonly string[], fields: (file: File) => Partial<File>): void => {
    if (names.length === 0) return
    const file = fileIn(folder, random.pick(names))
    Object.assign(file, fields(file))
  }
  const changeRecords = (edit: (batch: readonly Change[], place: number) => Change[]): void =>
    change([...tables, ...logs], ({ batches }) => {
      const chosen = random.below(batches.length)
      const edited = (batch: readonly Change[], index: number): readonly Change[] =>
        index === chosen ? edit(batch, random.below(batch.length)) : batch
      return { batches: batches.map(edited) }
    })
  switch (kind) {
    case 'unreadable table':
      change(tables, () => ({ isUnreadable: true }))
      return
    case 'missing table':
      folder.delete(random.pick(tables))
      return
    case 'changed byte':
      changeRecords((batch, place) =>
        batch.map((each, index) => (index === place ? flipped(each) : each)),
      )
      return
    case 'lost block':
      changeRecords((batch, place) => without(batch, place, random.whole(1, 8)))
      return
    case 'cut log':
      change(logs, ({ batches }) => ({ batches: batches.slice(0, random.below(batches.length)) }))
      return
    case 'gap in the log':
      change(logs, ({ batches }) => ({
        batches: without(batches, random.below(batches.length), 2),
      }))
      return
    case 'missing manifest':
      folder.delete('CURRENT')
      return
    case 'broken manifest':
      change(namesIn(folder, 'CURRENT'), () => ({ isUnreadable: true }))
  }
}

function damageSqlite(folder: Folder, kind: FileDamage, random: Generator): void {
  const pageBytes = fileIn(folder, DATABASE).text.charCodeAt(16) * 256 || SECTOR_BYTES
  // A process that has closed its store leaves no write-ahead log.
  const log = (folder.get(WAL) as File | undefined)?.text ? WAL : DATABASE
  const either = random.pick([DATABASE, log])
  const change = (name: string, edit: (bytes: Buffer) => Buffer): void => {
    const file = fileIn(folder, name)
    if (file.text === '') return
    file.text = file.syncedText = edit(Buffer.from(file.text, 'latin1')).toString('latin1')
  }
  const overwrite = (name: string, byte: number, count: number): void =>
    change(name, (bytes) => {
      const at = SECTOR_BYTES * random.below(Math.ceil(bytes.length / SECTOR_BYTES))
      return bytes.fill(byte, at, Math.min(bytes.length, at + count * SECTOR_BYTES))
    })
  const changeByte = (bytes: Buffer): Buffer => {
    // Most of a page is empty, because SQLite fills it from its end.
    const stride = pageBytes + (either === WAL ? 24 : 0)
    const pageEnd = bytes.length - stride * random.below(Math.ceil(bytes.length / stride))
    bytes[Math.max(0, pageEnd - random.whole(1, 300))] ^= 1
    return bytes
  }
  const damages = {
    'unreadable table': () => overwrite(DATABASE, 0xab, 4),
    'missing table': () => folder.delete(DATABASE),
    'changed byte': () => change(either, changeByte),
    'lost block': () => overwrite(either, 0, 1),
    'cut log': () => change(log, (bytes) => bytes.subarray(0, random.below(bytes.length))),
    'gap in the log': () => overwrite(log, 0, 4),
    'missing manifest': () => folder.delete(log),
    'broken manifest': () =>
      change(either, (bytes) => bytes.fill(0xab, 0, Math.min(32, bytes.length))),
  }
  damages[kind]()
}

function without<Item>(items: readonly Item[], from: number, count: number): Item[] {
  return items.filter((_, index) => index < from || index >= from + count)
}

function flipped([key, value]: Change): Change {
  return [key, value && Buffer.from(value.map((byte, index) => (index === 5 ? byte ^ 1 : byte)))]
}
