import { Buffer } from 'node:buffer'
import { describe, expect, it, vi } from 'vitest'
import { kvLimits } from '../../src/limits.ts'
import { opinionOn } from '../../src/replica/opinion.ts'
import { versionText } from '../../src/replica/write.ts'
import { decodeMessage } from '../../src/wire/message.ts'
import { World } from '../world.ts'
import { dropFetches } from './drop-fetches.ts'

/** Replicas that ask each other. A message takes 10 ms. */
function replicas(count = 2) {
  const world = new World(1)
  world.network.change({ delayMs: [10, 10] })
  const [a, b] = world.cluster(count)
  for (const node of world.nodes) {
    for (const { name } of world.nodes.filter((other) => other !== node))
      node.replica.memberUp(node.instant, name, { answersConditions: true })
  }
  world.run(1_000)
  return { world, a, b }
}

/** Begins an attempt. The result says what it has read when it runs. */
function attempt(node, ifVersion = undefined, key = 'key') {
  const reads = []
  const call = {
    key,
    ifVersion,
    isMet: () => true,
    run: () => reads.push(node.read(key)),
    refuse: (reason) => reads.push(`refused: ${reason}`),
  }
  node.replica.attempt(node.instant, call)
  return { call, reads, withdraw: () => node.replica.withdraw(node.instant, call) }
}

/** Writes the key at `b`, so that `a` misses the push. */
function writeUnseen({ world, b }, text) {
  world.partition((index) => index)
  b.write('key', Buffer.from(text))
  world.run(50)
  world.heal()
}

/** Returns a function that lists the proposals that the node has sent since this call. */
function watchProposals(node) {
  const { mock } = vi.spyOn(node, 'send')
  return () => mock.calls.filter(([, bytes]) => decodeMessage(bytes).message.type === 'propose')
}

describe('An attempt at a conditional write', () => {
  it('does not use answers from before a pause of its process', () => {
    const { world, a, b } = replicas()
    const { reads } = attempt(a)
    world.run(15)
    a.pausedUntil = world.now + 5_000
    b.replica.memberDown(b.instant, a.name)
    b.write('key', Buffer.from('theirs'))
    world.run(4_999)
    b.replica.memberUp(b.instant, a.name)
    world.run(500)
    expect(reads).toEqual(['theirs'])
  })

  it('is asked about once if it begins right after a pause of its process', () => {
    const { world, a } = replicas()
    a.pausedUntil = world.now + 5_000
    world.run(4_999)
    const proposals = watchProposals(a)
    attempt(a)
    world.run(50)
    expect(proposals()).toHaveLength(1)
  })

  it('at a full store waits for a newer value that fits, and is slow to arrive', () => {
    const scene = replicas()
    const { world, a } = scene
    a.replica.state.memory = { room: 300_000, tombstones: Infinity }
    a.write('refused', Buffer.alloc(400_000))
    const resumeFetches = dropFetches(a)
    writeUnseen(scene, 'x'.repeat(200_000))
    const { reads } = attempt(a)
    world.run(100)
    resumeFetches()
    world.run(1_000)
    expect(reads.map(({ length }) => length)).toEqual([200_000])
  })

  it('waits for a newer write that its overloaded store cannot take yet', () => {
    const scene = replicas()
    const overload = vi.spyOn(scene.a.replica.inbox, 'isOverloaded', 'get').mockReturnValue(true)
    writeUnseen(scene, 'theirs')
    const { reads } = attempt(scene.a)
    scene.world.run(25)
    overload.mockRestore()
    scene.world.run(50)
    expect(reads).toEqual(['theirs'])
  })

  it('does not overtake an earlier attempt at its key when the last peer fails', () => {
    const { world, a, b } = replicas()
    const order = []
    const begin = (name) =>
      a.replica.attempt(a.instant, { key: 'key', run: () => order.push(name) })
    begin('first')
    a.replica.memberDown(a.instant, b.name)
    begin('second')
    world.run(25)
    expect(order).toEqual(['first', 'second'])
  })

  it('gets its own proposal as soon as the open proposal about its key is answered', () => {
    const { world, a } = replicas()
    attempt(a)
    world.run(5)
    const { reads } = attempt(a)
    world.run(40)
    expect(reads).toHaveLength(1)
  })

  it('ends without an answer once a newer version than its own arrives', () => {
    const { world, a, b } = replicas()
    const version = versionText(b.write('key', Buffer.from('old')))
    world.run(50)
    world.partition((index) => index)
    const { reads } = attempt(a, version)
    world.run(1)
    world.heal()
    b.write('key', Buffer.from('new'))
    world.run(50)
    expect(reads).toEqual(['new'])
  })

  it('is not asked about while four proposals are open, but as soon as one of them ends', () => {
    const { world, a } = replicas()
    world.partition((index) => index)
    const proposals = watchProposals(a)
    const attempts = []
    for (const key of 'abcde') {
      attempts.push(attempt(a, undefined, key))
      world.run(1)
    }
    expect(proposals()).toHaveLength(4)
    attempts[0].withdraw()
    world.run(1)
    expect(proposals()).toHaveLength(5)
  })

  /** `b` writes a new version, and a client at `a` comes with the one before. */
  function lose({ world, a, b }, times) {
    let version = versionText(b.write('key', Buffer.from('')))
    for (let count = 0; count < times; count++) {
      const next = versionText(b.write('key', Buffer.from('')))
      world.run(50)
      attempt(a, version)
      version = next
    }
  }

  it('waits for the reservation of a loser, and names that member', () => {
    const scene = replicas()
    lose(scene, 5)
    const { call } = attempt(scene.b)
    scene.world.run(400)
    expect(scene.b.replica.withdraw(scene.b.instant, call)).toEqual(['n0'])
  })

  it.for([
    ['the member that goes first, not those that it has only just asked', 0, ['n0']],
    ['a member that has stopped answering, not the one that went first', 1, ['n2']],
  ])('names %s', ([, sideOfLast, awaited]) => {
    const scene = replicas(3)
    lose(scene, 5)
    const { withdraw } = attempt(scene.b)
    scene.world.run(30)
    scene.world.partition((index) => (index === 2 ? sideOfLast : 0))
    scene.world.run(300)
    expect(withdraw()).toEqual(awaited)
  })

  it('does not use an answer from before it let that member go first', () => {
    const scene = replicas()
    const { world, a, b } = scene
    const runWithDelay = (forMs, delayMs) => {
      world.network.change({ delayMs: [delayMs, delayMs] })
      world.run(forMs)
    }
    // `a` keeps the ticket of its loss, so it goes first although it asks second.
    lose(scene, 1)
    const second = attempt(b)
    runWithDelay(5, 10)
    runWithDelay(10, 50)
    const first = attempt(a)
    runWithDelay(25, 10)
    expect(first.reads).toHaveLength(1)
    a.write('key', Buffer.from('first'))
    runWithDelay(300, 100)
    expect(second.reads).toEqual(['first'])
  })

  it('goes ahead after the longest reservation', () => {
    const scene = replicas()
    lose(scene, 9)
    const { reads } = attempt(scene.b)
    scene.world.run(600)
    expect(reads).toHaveLength(1)
  })

  it.for([
    ['keeps losing', (scene) => lose(scene, 10)],
    ['lost long ago', (scene) => [lose(scene, 5), scene.world.run(6_000), lose(scene, 1)]],
  ])('does not wait for a member that %s', ([, play]) => {
    const scene = replicas()
    play(scene)
    const { reads } = attempt(scene.b)
    scene.world.run(25)
    expect(reads).toHaveLength(1)
  })
})

describe('A withdrawn attempt', () => {
  it('does not run when the answers allow another attempt at its key', () => {
    const { world, a } = replicas()
    const [withdrawn, other] = [attempt(a), attempt(a)]
    world.run(5)
    withdrawn.withdraw()
    world.run(20)
    expect(other.reads).toHaveLength(1)
    expect(withdrawn.reads).toEqual([])
  })

  it('does not hide a newer write from the next attempt of the same turn', () => {
    const scene = replicas()
    writeUnseen(scene, 'theirs')
    attempt(scene.a).withdraw()
    const { reads } = attempt(scene.a)
    scene.world.run(25)
    expect(reads).toEqual(['theirs'])
  })

  it('does not disturb the other keys of its proposal if the answer has a write of its key', () => {
    const scene = replicas()
    writeUnseen(scene, 'theirs')
    const [withdrawn, other] = [attempt(scene.a), attempt(scene.a, undefined, 'other')]
    scene.world.run(5)
    withdrawn.withdraw()
    scene.world.run(20)
    expect(other.reads).toHaveLength(1)
  })

  it('leaves no open proposal behind that holds up later attempts', () => {
    const { world, a } = replicas()
    for (let count = 0; count < 10; count++) {
      attempt(a).withdraw()
      world.run(1)
    }
    const { reads } = attempt(a)
    world.run(25)
    expect(reads).toHaveLength(1)
  })

  it.for([
    ['before its proposal is sent', 0],
    ['after it has run', 25],
  ])('names no member %s', ([, waitMs]) => {
    const { world, a } = replicas()
    const { withdraw } = attempt(a)
    if (waitMs > 0) world.run(waitMs)
    expect(withdraw()).toEqual([])
  })
})

describe("opinionOn, asked about another member's old value,", () => {
  it.for([
    ['objects if it had that value, and holds nothing now', undefined, true, [0]],
    ['objects if it had that value, and holds an earlier one now', 'earlier', true, [0]],
    ['does not object if it still holds that value', 'asked', true, []],
    ['does not object if it never had that value', undefined, false, []],
  ])('%s', ([, held, hasHad, objections]) => {
    const { a } = replicas()
    const earlier = a.write('key', Buffer.from('earlier'))
    const asked = a.write('key', Buffer.from('asked'))
    const entries = new Map([['key', { earlier, asked }[held]]])
    const state = { entries, history: { has: () => hasHad } }
    const keys = [{ key: 'key', digest: asked.digest, ticket: 1 }]
    const proposal = { request: 1, keys, old: [asked.withoutValue()] }
    expect(opinionOn({ state }, proposal, () => false).objections).toEqual(objections)
  })
})

describe('opinionOn', () => {
  const answer = (node, digests) => {
    const keys = Object.entries(digests).map(([key, digest]) => ({ key, digest, ticket: 1 }))
    return opinionOn(node.replica, { request: 1, keys, old: [] }, () => false).writes
  }

  it('omits a write that the asker has', () => {
    const { a } = replicas()
    expect(answer(a, { key: a.write('key', Buffer.from('same')).digest })).toEqual([])
  })

  it('only announces the values that exceed the size of a push together', () => {
    const { a } = replicas()
    for (const key of ['first', 'second']) a.write(key, Buffer.alloc(kvLimits.pushValueBytes - 1))
    expect(answer(a, { first: 0, second: 0 }).map(({ isHeld }) => isHeld)).toEqual([true, false])
  })
})
