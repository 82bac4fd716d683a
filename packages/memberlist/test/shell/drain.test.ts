import { describe, expect, it, vi } from 'vitest'
import { Engine } from '../../src/core/index.ts'
import { Drain } from '../../src/shell/requests/drain.ts'
import { codeOf, link, linkedMember, patient } from './linked-members.ts'

/** The owner gossips only to a bystander, who passes nothing on. So gossip never tells the caller. */
async function cluster() {
  const gossipsTo = (wanted) => ({
    delegate: {
      choosePartners: ({ candidates }) => candidates.filter(({ name }) => name === wanted),
    },
  })
  const owner = await linkedMember('owner', gossipsTo('bystander'))
  const caller = await linkedMember('caller', gossipsTo('nobody'))
  await link(await linkedMember('bystander', gossipsTo('nobody')), owner)
  await link(caller, owner)
  // Unlike `shutdown`, a process that exits gives its links no more time.
  const stop = async () => {
    await owner.list.leave(patient)
    await owner.list.internal.links.node.close(0)
  }
  const call = (data = '') => caller.links.request('owner', 'get', data, patient)
  return { owner, caller, stop, call }
}

describe('a member that leaves', () => {
  it('answers a caller that never pauses, for as long as that caller lists it', async () => {
    const { owner, caller, stop, call } = await cluster()
    owner.links.handle('get', () => new Promise((reply) => setImmediate(reply, 'value')))
    const stopped = stop()
    let result = 'value'
    while (result === 'value' && caller.list.member('owner').state === 'alive') {
      result = await codeOf(call())
    }
    await stopped
    expect(result).toBe('value')
  })

  it.each([
    ['requests', 8_000_000, 0],
    ['replies', 0, 8_000_000],
  ])('completes large %s', { tags: 'slow' }, async (_, requestBytes, replyBytes) => {
    const { owner, stop, call } = await cluster()
    owner.links.handle('get', () => new Uint8Array(replyBytes))
    const calls = Array.from({ length: 6 }, () => call(new Uint8Array(requestBytes)))
    const [replies] = await Promise.all([Promise.all(calls), stop()])
    expect(replies.map(({ length }) => length)).toEqual(Array(6).fill(replyBytes))
  })

  it('waits for no peer if its only handler is that of a store', async () => {
    const { owner, stop } = await cluster()
    owner.links.answer('hearsay:map', (content) => content)
    using stopRequests = vi.spyOn(Drain.prototype, 'stopRequests')
    await stop()
    expect(stopRequests).not.toHaveBeenCalled()
  })

  it('does not announce the leave of another process that has its name', async () => {
    const { owner, caller, stop } = await cluster()
    owner.links.handle('get', () => 'value')
    const { core } = owner.list.node.engine
    core.nameHolder = core.selfRecord
    await stop()
    expect(caller.list.member('owner').state).toBe('alive')
  })

  it('repeats a notice that was lost', { tags: 'slow' }, async () => {
    const { owner, caller, stop } = await cluster()
    owner.links.handle('get', () => 'value')
    using sendLeave = vi.spyOn(Engine.prototype, 'sendLeave')
    sendLeave.mockReturnValueOnce(() => {}).mockReturnValueOnce(() => {})
    await stop()
    expect(caller.list.member('owner').state).toBe('left')
  })
})

describe('the wait for a peer that does not confirm the leave', () => {
  /** Returns how long the drain takes in virtual time, if `change` happens after one second. */
  async function waitedMs(change) {
    let now = 0
    const world = { isClosed: false, hasLink: true, state: 'alive', acks: [] }
    const after = (delayMs, task) => {
      const timer = setImmediate(() => {
        now += delayMs
        if (now === 1_000) change(world)
        task()
      })
      return () => clearImmediate(timer)
    }
    const sendLeave = (_now, _to, ack) => {
      const index = world.acks.push(ack) - 1
      return () => (world.acks[index] = () => {})
    }
    const parts = Object.assign(world, {
      clock: { now: () => now, after },
      engine: { member: () => ({ record: {} }), sendLeave },
      snapshots: { byName: () => world },
    })
    const links = {
      states: [{ member: 'peer' }],
      hasLink: () => world.hasLink,
      requestParts: () => 0,
      hasLargeResponse: () => false,
      request: (_name, { timeoutMs, settle }) =>
        world.answers ? settle() : after(timeoutMs, settle),
    }
    const drain = new Drain(parts, links, 5_000)
    await Promise.all([drain.stopRequests(), drain.stopRequests()])
    await drain.deliverReplies()
    return now
  }

  it('ends at the deadline', async () => {
    expect(await waitedMs(() => {})).toBe(5_000)
  })

  it.each([
    ['it fails', (world) => (world.state = 'failed')],
    ['its link closes', (world) => (world.hasLink = false)],
    ['this member shuts down', (world) => (world.isClosed = true)],
    [
      'it answers the first notice late',
      (world) => Object.assign(world, { answers: true }).acks[0](),
    ],
  ])('ends when %s', async (_, change) => {
    expect(await waitedMs(change)).toBe(1_000)
  })
})
