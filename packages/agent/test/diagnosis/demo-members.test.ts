import { describe, expect, test } from 'vitest'
import { withDemoRestarts } from '../../src/daemon/diagnosis/demo-members.ts'

const self = { host: '127.0.0.1', port: 7_946, sinceMs: 0, hasLinks: true, isStuck: false }

function restartOf(name: string, more: object, command?: string) {
  const other = { ...self, port: 7_947, http: '127.0.0.1:4002', ...more }
  const members = new Map(Object.entries({ 'node-1': self, [name]: other }))
  return withDemoRestarts(members, 'node-1', command).get(name)?.demoRestart
}

describe('withDemoRestarts', () => {
  test('restarts a member of the demo at its addresses, and joins it to this agent', () => {
    expect(restartOf('node-2', {}, 'hearsay agent')).toBe(
      'hearsay agent --name node-2 --bind 127.0.0.1:7947 --http 127.0.0.1:4002 --join 127.0.0.1:7946',
    )
  })

  test('quotes the address that the member has reported', () => {
    expect(restartOf('node-2', { http: 'a b' }, 'hearsay agent')).toContain("--http 'a b'")
  })

  test.each([
    ['outside the demo', 'node-2', {}, undefined],
    ['for a member with another name', 'web-1', {}, 'hearsay agent'],
    ['for a member on another machine', 'node-2', { host: '10.0.0.2' }, 'hearsay agent'],
    ['for a member that is no agent', 'node-2', { http: undefined }, 'hearsay agent'],
  ])('gives no command %s', (_, name, more, command) => {
    expect(restartOf(name, more, command)).toBeUndefined()
  })
})
