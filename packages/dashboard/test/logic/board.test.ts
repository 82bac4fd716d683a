import { describe, expect, it } from 'vitest'
import type { Member, View } from '../../src/api/types.ts'
import { boardOf, median } from '../../src/logic/board.ts'

function boardWith(count: number, verdicts: View['verdicts'] = []) {
  const names = Array.from({ length: count }, (_, index) => `m${index}`)
  const members = new Map(
    names.map((name, index) => [
      name,
      { name, meta: { text: `zone=${index % 2} rack=r${index >> 2}` } } as Member,
    ]),
  )
  const view: View = { members: names, sees: {}, roundTrips: {}, verdicts }
  return boardOf(view, members, (each) => `${each} members`)
}

const namesAndAbout = ({ rows }: ReturnType<typeof boardWith>) =>
  rows.map(({ about, name }) => [name, about])

describe("the layout of the Now view's board", () => {
  it('gives each member of a small cluster a row, sorted by zone and name', () => {
    const { columns, rows } = boardWith(5)
    expect(rows.map(({ name }) => name)).toEqual(['m0', 'm2', 'm4', 'm1', 'm3'])
    expect(columns).toBe(rows)
  })

  it('puts the pods of a Deployment into one row', () => {
    const podsOf = (set: string) => Array.from('bcdfg24', (each) => `${set}-x2k4${each}-7946`)
    const members = ['cart-7d9f8b6c5d', 'cart-5c64bd97f8', 'web-api-66b6c48dd5'].flatMap(podsOf)
    const board = boardOf({ members, sees: {}, roundTrips: {}, verdicts: [] }, new Map(), String)
    expect(namesAndAbout(board)).toEqual([
      ['cart', '14'],
      ['web-api', '7'],
    ])
  })

  it('groups 61 members into one row per zone, and still draws a line for each member', () => {
    const board = boardWith(61)
    expect(board.hasLines).toBe(true)
    expect(namesAndAbout(board)).toEqual([
      ['zone 0', '31 members'],
      ['zone 1', '30 members'],
    ])
  })

  it('lists the unreachable members of a large cluster first, and labels their rows with the metadata that sets them apart', () => {
    const verdict = (members: string[]): View['verdicts'][number] => {
      return { code: 'hangs', text: '', why: '', agree: 1, of: 1, steps: [], members }
    }
    const board = boardWith(1_000, [verdict(['m4', 'm5', 'm6', 'm7']), verdict(['m9'])])
    expect(board.hasLines).toBe(false)
    expect(namesAndAbout(board)).toEqual([
      ['rack r1', '4 members'],
      ['m9', 'zone=1 rack=r2'],
      ['zone 0', '498 members'],
      ['zone 1', '497 members'],
    ])
    expect(board.columns.map(({ about }) => about)).toEqual(['500 members', '500 members'])
  })
})

it('median returns the middle value, or undefined for an empty list', () => {
  expect([median([]), median([3, 1, 2])]).toEqual([undefined, 2])
})
