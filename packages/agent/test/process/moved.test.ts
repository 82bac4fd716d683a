// @module-tag slow

import { beforeEach, describe, expect, test } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import type { MemberJson } from '../../src/contract/schemas.ts'
import { agent, type Hearsay } from './hearsay.ts'

/** As a pod is replaced: the name stays, the address is another one each time. */
const pod = (host: string, ...words: string[]) => agent('--bind', `${host}:0`, ...words)
/** It is news as a whole where its crash was known by then, else its address is. */
const comesAt = (seer: Hearsay, name: string, host: string) => {
  const isIt = ({ member }: { member: MemberJson }) => member.name === name && member.host === host
  return Promise.any([seer.event('join', isIt), seer.event('update', isIt)])
}

describe('A member that restarts with the same name at a new address', () => {
  beforeEach(() => needs('loopback addresses'))

  test('can rejoin with default settings, whether it had left or crashed', async () => {
    const first = pod('127.0.0.1', '--name', 'pod-0')
    const { gossip } = await first.event('ready')
    const second = pod('127.0.0.2', '--name', 'pod-1', '--join', gossip)
    await comesAt(first, 'pod-1', '127.0.0.2')
    second.signal('SIGTERM')
    expect(await second.ended).toBe(0)
    const third = pod('127.0.0.3', '--name', 'pod-1', '--join', gossip)
    await comesAt(first, 'pod-1', '127.0.0.3')
    await comesAt(third, 'pod-0', '127.0.0.1')
    expect(first.events.filter(({ event }) => event === 'fail' || event === 'conflict')).toEqual([])

    third.signal('SIGKILL')
    await third.ended
    const fourth = pod('127.0.0.4', '--name', 'pod-1', '--join', gossip)
    await comesAt(first, 'pod-1', '127.0.0.4')
    await comesAt(fourth, 'pod-0', '127.0.0.1')
    expect(first.events.filter(({ event }) => event === 'conflict')).toEqual([])
  })
})
