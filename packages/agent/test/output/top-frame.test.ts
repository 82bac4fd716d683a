import { describe, expect, test } from 'vitest'
import { topLines } from '../../src/cli/views/top-frame.ts'
import { memberJson } from '../../src/daemon/events/member-json.ts'
import { memberOf } from '../fakes/fake-memberlist.ts'

const sentence = 'Its machine answers, but nothing listens on its gossip port. '.repeat(3).trim()

function frame(changes, count = 1, state = 'alive') {
  const verdict = { text: 'bob crashed.', why: 'It is gone.', steps: [], of: 1, ...changes }
  const view = { members: ['bob'], sees: {}, verdicts: Array(count).fill(verdict) }
  const input = { members: [memberJson(memberOf('bob', { state }))], view, now: 0 }
  return topLines(input, { columns: 80, rows: 24 }, (_hue, text) => text)
}

describe('A frame of hearsay top at 80 columns', () => {
  test.each([
    ['headline', { text: sentence }],
    ['explanation', { why: sentence }],
    ['step', { steps: [{ text: sentence }] }],
  ])('wraps a long %s between words', (_, changes) => {
    const lines = frame(changes)
    expect(lines.map((line) => line.trim()).join(' ')).toContain(sentence)
    expect(lines.filter(({ length }) => length > 80)).toEqual([])
  })

  test('does not count who hears a member that has left', () => {
    expect(frame({}, 1, 'left').at(-1)).not.toContain(' of ')
  })

  test('keeps a long command on one line', () => {
    const command = `hearsay ping ${'b'.repeat(80)} --count 5`
    expect(frame({ steps: [{ text: 'Ping it.', command }] })).toContain(`      $ ${command}`)
  })

  test('keeps the members in view if the diagnosis is longer than the screen', () => {
    const lines = frame({}, 40)
    expect(lines.length).toBeLessThan(24)
    expect(lines).toContain(' … `hearsay doctor` shows the rest')
    expect(lines.at(-1)).toMatch(/^ bob/)
  })
})
