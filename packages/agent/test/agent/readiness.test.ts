import { KvError } from '@hearsay/kv'
import { describe, expect, onTestFinished, test } from 'vitest'
import { Readiness } from '../../src/daemon/lifecycle/readiness.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'
import { FakeStore } from '../fakes/fake-store.ts'

function memberWith(...names: string[]) {
  const list = new FakeMemberlist(names.map((name) => memberOf(name)))
  const store = new FakeStore()
  const readiness = new Readiness(list, store)
  const codes = () => readiness.reasons.map(({ code }) => code)
  /** A member of that name does that. */
  const tell = (type: 'join' | 'leave' | 'fail' | 'forget', name: string) => {
    const state = { join: 'alive', leave: 'left', fail: 'failed', forget: 'failed' } as const
    const member = memberOf(name, { state: state[type] })
    list.allMembers = [...list.allMembers.filter((each) => each.name !== name), member]
    list.tell(type === 'fail' ? { type, member, from: 'self' } : { type, member })
  }
  return { codes, list, readiness, store, tell }
}

describe('A member without reachable peers', () => {
  test('is ready if it is the first member of its cluster', () => {
    expect(memberWith().codes()).toEqual([])
  })

  test('is unready during its first join attempt, and becomes ready when that attempt ends without an answer', () => {
    const { codes, readiness } = memberWith()
    readiness.isJoining = true
    expect(codes()).toEqual(['joining'])
    readiness.isJoining = false
    readiness.isSeeking = true
    expect(codes()).toEqual([])
  })

  test('is ready when its only peer crashed', () => {
    const { codes, tell } = memberWith('b')
    tell('fail', 'b')
    tell('forget', 'b')
    expect(codes()).toEqual([])
  })

  test('is ready if one of its two peers left and the other failed', () => {
    const { codes, tell } = memberWith('b', 'c')
    tell('leave', 'b')
    tell('fail', 'c')
    expect(codes()).toEqual([])
  })

  test('is unready after two peers have failed, until one of them returns', () => {
    const { codes, readiness, tell } = memberWith('b', 'c')
    tell('fail', 'b')
    expect(codes()).toEqual([])
    tell('fail', 'c')
    expect(codes()).toEqual(['cut-off'])
    expect(readiness.reasons[0]?.text).toContain('No other member answers')
    tell('forget', 'b')
    tell('forget', 'c')
    expect(codes()).toEqual(['cut-off'])
    tell('join', 'c')
    expect(codes()).toEqual([])
  })

  test('becomes unready as soon as it finds that it is cut off, and becomes ready again only when it has reconnected and its store has caught up', () => {
    const { codes, readiness, store } = memberWith('b', 'c')
    expect(codes()).toEqual([])
    readiness.contact.foundUnheard(true)
    expect(codes()).toEqual(['cut-off'])
    readiness.contact.foundUnheard(false)
    store.counters = { peersAhead: 1 }
    expect(codes()).toEqual(['store-behind'])
  })

  test('stays ready if the only peers that failed were temporary agents started by CLI commands', () => {
    const visitors = ['visitor-0badcafe', 'visitor-00c0ffee']
    const { codes, tell } = memberWith(...visitors)
    for (const name of visitors) tell('fail', name)
    expect(codes()).toEqual([])
  })

  test('stays ready when both of its peers fail, if it has forgotten the first peer by the time the second one fails', () => {
    const { codes, tell } = memberWith('b', 'c')
    tell('fail', 'b')
    tell('forget', 'b')
    tell('fail', 'c')
    expect(codes()).toEqual([])
  })
})

describe('With --ready-when-cut-off, a member that loses contact with all of its peers', () => {
  function survivor(peersAhead: number) {
    const member = memberWith('b', 'c')
    member.readiness.readyWhenCutOff = true
    member.store.counters = { peers: 2, peersAhead }
    member.readiness.firstCopy.begin(0)
    onTestFinished(() => member.readiness.firstCopy[Symbol.dispose]())
    member.readiness.contact.foundUnheard(true)
    return member
  }

  test('stays ready if it had finished copying the keys, even while it is catching up with a peer that has returned', () => {
    const { codes, readiness, store, tell } = survivor(0)
    expect(codes()).toEqual([])
    tell('fail', 'b')
    tell('fail', 'c')
    expect(codes()).toEqual([])
    readiness.contact.foundUnheard(false)
    store.counters = { peers: 1, peersAhead: 1 }
    tell('join', 'b')
    expect(codes()).toEqual([])
  })

  test('is unready if it was still copying the keys', () => {
    expect(survivor(2).codes()).toEqual(['cut-off', 'store-behind'])
  })

  test('still reports that it is cut off if its shutdown ends the copy early', () => {
    const { codes, readiness } = survivor(2)
    readiness.firstCopy[Symbol.dispose]()
    expect(codes()).toContain('cut-off')
  })
})

describe('A name conflict', () => {
  test('makes the member unready until the other process gives up the name', () => {
    const { codes, list } = memberWith('b')
    list.nameTakenBy = { host: '127.0.0.1', port: 7_947 }
    expect(codes()).toEqual(['name-conflict'])
    list.nameTakenBy = undefined
    expect(codes()).toEqual([])
  })
})

describe('The readiness check', () => {
  test('fails while the key/value store refuses writes', () => {
    const { codes, store } = memberWith()
    store.refusal = new KvError('ERR_KV_STORAGE', 'The disk is full.')
    expect(codes()).toEqual(['store'])
    store.refusal = undefined
    expect(codes()).toEqual([])
  })

  test('fails until the store has caught up with its peers for the first time, but not when the store falls behind later', () => {
    const { codes, readiness, store } = memberWith('b', 'c')
    store.counters = { peersAhead: 2 }
    expect(codes()).toEqual(['store-behind'])
    expect(readiness.reasons[0]?.text).toContain('2 other members')
    store.counters = { peersAhead: 0 }
    expect(codes()).toEqual([])
    store.counters = { peersAhead: 1 }
    expect(codes()).toEqual([])
  })

  test('fails when a member reconnects after being cut off, until its store has caught up', () => {
    const { codes, store, tell } = memberWith('b', 'c')
    expect(codes()).toEqual([])
    tell('fail', 'b')
    tell('fail', 'c')
    tell('join', 'b')
    store.counters = { peersAhead: 1 }
    expect(codes()).toEqual(['store-behind'])
  })

  test('fails when a peer appears after an unsuccessful join and the store has not caught up with that peer', () => {
    const { codes, readiness, store, tell } = memberWith()
    readiness.isSeeking = true
    expect(codes()).toEqual([])
    tell('join', 'b')
    store.counters = { peersAhead: 1 }
    expect(codes()).toEqual(['store-behind'])
  })

  test('passes when the store is behind its peers but is full', () => {
    const { codes, store } = memberWith('b')
    store.counters = { peersAhead: 1, full: true }
    expect(codes()).toEqual([])
  })
})

test('An agent that has joined a member without a store, such as a Go program, is ready at once', () => {
  const { codes, readiness, tell } = memberWith()
  readiness.isJoining = true
  tell('join', 'go')
  readiness.isJoining = false
  expect(codes()).toEqual([])
})
