import { describe, expect, test } from 'vitest'
import { joinedJson } from '../../src/daemon/events/event-json.ts'

function outcome(address, code?: string, local = false) {
  const [, name, port] = /^(?:(\w+)\/)?\w+:(\d+)$/.exec(address)
  const resolved = { host: '10.0.0.1', port: Number(port) }
  return { address, name, resolved, local, error: code && { code, message: 'No.' } }
}

function summary(...outcomes) {
  const joined = outcomes.filter(({ local, error }) => !local && !error).length
  const { reached, errors } = joinedJson({ joined, outcomes })
  return [reached, errors.map(({ address }) => address)]
}

describe('The report of a join', () => {
  test('counts a member once if it is both in --join and saved', () => {
    expect(summary(outcome('h:1'), outcome('h:2'), outcome('a/h:1'), outcome('c/h:3'))).toEqual([
      3,
      [],
    ])
  })

  test('lists such a member once if it is down', () => {
    expect(summary(outcome('h:1', 'ERR_X'), outcome('a/h:1', 'ERR_X'))).toEqual([0, ['h:1']])
  })

  test('keeps both attempts if only one has failed', () => {
    expect(summary(outcome('h:1'), outcome('a/h:1', 'ERR_X'))).toEqual([1, ['a/h:1']])
  })

  test("does not count the agent's own address", () => {
    const own = ['h:1', 'a/h:1'].map((address) => outcome(address, undefined, true))
    expect(summary(...own)).toEqual([0, []])
  })

  test('counts two host names that the user has given for one member separately', () => {
    expect(summary(outcome('h:1'), outcome('alias:1'))).toEqual([2, []])
  })
})
