import type { Generator } from '../../../../packages/virtual/src/generator.ts'
import { type Change, DATA, type Disk, type File } from './disk.ts'
import { fileIn, namesIn } from './level.ts'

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

/** Does nothing if the disk has no such file. */
export function damage(disk: Disk, kind: Damage, random: Generator): void {
  const folder = disk.find(`${DATA}/entries`)
  if (!(folder instanceof Map)) return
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
      return
    case 'broken witness':
      if (disk.find(`${DATA}/confirmed`) !== undefined)
        disk.file(`${DATA}/confirmed`).text = 'garbage'
      return
  }
}

function without<Item>(items: readonly Item[], from: number, count: number): Item[] {
  return items.filter((_, index) => index < from || index >= from + count)
}

function flipped([key, value]: Change): Change {
  return [key, value && Buffer.from(value.map((byte, index) => (index === 5 ? byte ^ 1 : byte)))]
}
