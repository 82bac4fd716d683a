import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { anything } from '../../src/common/shapes.ts'
import { type Change, type Listing, MemberState } from '../../src/node/members/member-state.ts'
import { fakeClock } from '../support/fake-clock.ts'
import { nodeParts } from '../support/node-parts.ts'

const turn = (): Promise<void> =>
  new Promise((resolve) => {
    setImmediate(() => {
      setImmediate(resolve)
    })
  })

/** Connects `MemberState` instances to each other. A test can drop or delay their messages. */
class Wires {
  readonly directories = new Map<string, MemberState>()
  readonly told: string[] = []
  /** The new addresses that gossip reports for members, by name. */
  readonly gossip = new Map<string, string>()
  asked = 0
  instances = 0
  loses: (change: Change) => boolean = () => false
  /** Delays the reply to a fetch until the returned promise resolves. */
  answering: () => Promise<void> = () => Promise.resolve()

  add(name: string, address = name): MemberState {
    const directory = new MemberState({
      share: nodeParts(fakeClock).memory.shares.members,
      clock: fakeClock,
      instanceId: `instance ${++this.instances}`,
      synced: () => undefined,
      failed: (error) => {
        throw error
      },
      publish: (change) => {
        if (this.loses(change)) return
        for (const [other, each] of this.directories) if (other !== name) each.receive(name, change)
      },
      fetch: async (member, after): Promise<Listing | undefined> => {
        this.asked++
        const listing = this.directories.get(member)?.listing(after)
        await this.answering()
        return listing
      },
      addressOf: (member) => (member === name ? address : (this.gossip.get(member) ?? member)),
      restarted: (member) => {
        this.told.push(`${member} restarted`)
        directory.absent(member)
        directory.present(member)
      },
    })
    directory.start(name)
    directory.watch('', anything, (member, id, value, former) => {
      if (name === 'a') this.told.push(`${member} ${id} ${String(former)}>${String(value)}`)
    })
    const others = [...this.directories]
    this.directories.set(name, directory)
    for (const [other, each] of others) {
      each.present(name)
      directory.present(other)
    }
    return directory
  }
}

describe('the state that each process shares with its peers', () => {
  it('reaches both current peers and peers that join later', async () => {
    const wires = new Wires()
    const a = wires.add('a')
    const b = wires.add('b')
    a.set('x', 1)
    b.set('y', 2)
    await turn()
    const c = wires.add('c')
    await turn()
    expect([b.get('a', 'x'), a.get('b', 'y'), c.get('a', 'x'), c.get('b', 'y')]).toEqual([
      1, 2, 1, 2,
    ])
  })

  it('loses an entry when it is removed, and all entries when the process is gone', async () => {
    const wires = new Wires()
    const a = wires.add('a')
    const b = wires.add('b')
    b.set('x', 1)
    b.set('y', 1)
    await turn()
    b.set('x', undefined)
    await turn()
    a.absent('b')
    expect(wires.told).toEqual([
      'b x undefined>1',
      'b y undefined>1',
      'b x 1>undefined',
      'b y 1>undefined',
    ])
  })

  it("is replaced when a new process takes over the process's name, even if the new state has a lower version", async () => {
    const wires = new Wires()
    const a = wires.add('a')
    const before = wires.add('b')
    for (const value of [1, 2, 3]) {
      before.set('x', value)
      await turn()
    }
    wires.directories.delete('b')
    const after = wires.add('b')
    after.set('y', 1)
    await turn()
    await turn()
    expect([a.get('b', 'x'), a.get('b', 'y')]).toEqual([undefined, 1])
    expect(wires.told.slice(-3)).toEqual(['b restarted', 'b x 3>undefined', 'b y undefined>1'])
  })

  it('is published only once, with the last value, if it changes several times in one event loop turn', async () => {
    const wires = new Wires()
    wires.add('a')
    const b = wires.add('b')
    await turn()
    for (const value of [1, 2, 3]) b.set('x', value)
    await turn()
    expect(wires.told).toEqual(['b x undefined>3'])
  })

  it('is fetched again by a peer that missed a change', async () => {
    const wires = new Wires()
    const a = wires.add('a')
    const b = wires.add('b')
    await turn()
    wires.loses = () => true
    b.set('x', 1)
    await turn()
    wires.loses = () => false
    b.set('y', 1)
    await turn()
    await turn()
    expect([a.get('b', 'x'), a.get('b', 'y')]).toEqual([1, 1])
    wires.loses = () => true
    b.set('x', undefined)
    await turn()
    a.missed('b')
    await turn()
    expect(a.get('b', 'x')).toBeUndefined()
    expect(wires.asked).toBe(4)
  })

  it('is requested every second until it arrives or the requesting process stops', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout'] })
    onTestFinished(() => {
      vi.useRealTimers()
    })
    const wires = new Wires()
    const a = wires.add('a')
    a.present('silent')
    await vi.advanceTimersByTimeAsync(2_500)
    expect(wires.asked).toBe(3)
    a.stop()
    await vi.advanceTimersByTimeAsync(10_000)
    expect([wires.asked, vi.getTimerCount()]).toEqual([3, 0])
  })

  it('arrives complete even if it changes while it is being fetched page by page', async () => {
    const wires = new Wires()
    const a = wires.add('a')
    const ids = Array.from({ length: 2_500 }, (_, index) => `x${index}`)
    for (const id of ids) a.set(id, 1)
    await turn()
    let parts = 0
    wires.answering = async () => {
      parts++
      a.set(`x${parts}`, undefined)
      a.set(`y${parts}`, 1)
      await turn()
    }
    const b = wires.add('b')
    for (let turns = 0; turns < 10; turns++) await turn()
    const statements = (directory: MemberState) =>
      directory.list('').map(({ id, value }) => `${id} ${String(value)}`)
    expect(parts).toBeGreaterThan(3)
    expect(statements(b).sort()).toEqual(statements(a).sort())
  })

  it('is fetched only once, however often it changes while the reply is in flight', async () => {
    const wires = new Wires()
    const a = wires.add('a')
    const answers: (() => void)[] = []
    wires.answering = () => new Promise((resolve) => answers.push(resolve))
    const b = wires.add('b')
    await turn()
    for (const value of [1, 2, 3]) {
      b.set('x', value)
      await turn()
    }
    for (const arrive of answers) arrive()
    await turn()
    expect([a.get('b', 'x'), wires.asked]).toEqual([3, 2])
  })

  it('includes a change that was made while the reply was in flight', async () => {
    const wires = new Wires()
    wires.answering = turn
    const a = wires.add('a')
    const b = wires.add('b')
    b.set('x', 1)
    for (let turns = 0; turns < 4; turns++) await turn()
    expect(a.get('b', 'x')).toBe(1)
  })
})

it('a known process name at a new address is treated as a restart only after gossip reports that address', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const wires = new Wires()
  for (const name of ['a', 'b']) wires.add(name)
  await turn()
  wires.add('b', 'elsewhere').set('x', 1)
  await turn()
  expect(wires.told).toEqual([])
  wires.gossip.set('b', 'elsewhere')
  vi.advanceTimersByTime(1_000)
  await turn()
  expect(wires.told).toEqual(['b restarted', 'b x undefined>1'])
})

describe('an entry that arrives ahead of its change', () => {
  async function delayed(...values) {
    const wires = new Wires()
    const [a, b] = [wires.add('a'), wires.add('b')]
    await turn()
    const changes: Change[] = []
    wires.loses = (change) => changes.push(change) > 0
    for (const value of values) {
      b.set('x', value)
      b.flush()
    }
    return { wires, a, changes }
  }

  it('is replaced by later changes, but not by earlier ones', async () => {
    const { wires, a, changes } = await delayed(1, 2, 3)
    a.receiveAhead('b', changes[1])
    for (const change of changes) a.receive('b', change)
    expect(wires.told).toEqual(['b x undefined>2', 'b x 2>3'])
  })

  it('is ignored if a later change has arrived', async () => {
    const { a, changes } = await delayed(1, undefined)
    for (const change of changes) a.receive('b', change)
    a.receiveAhead('b', changes[0])
    expect(a.get('b', 'x')).toBeUndefined()
  })

  it('is removed by a fetch if the changes were lost', async () => {
    const { a, changes } = await delayed(1, undefined)
    a.receiveAhead('b', changes[0])
    a.missed('b')
    await turn()
    expect(a.get('b', 'x')).toBeUndefined()
  })
})
