import { describe, expect, it } from 'vitest'
import { Replica } from '../../src/replica/replica.ts'
import { defaultKvSettings } from '../../src/settings.ts'
import { decodeMessage, encodeMessage } from '../../src/wire/message.ts'

/** A writer whose peer `slow` has confirmed the first writes after `fast` had answered their callers. */
function writerAfter(firstKeys, hasDisk = true) {
  let at = { now: 0, wallMs: 1_800_000_000_000 }
  let dueAt = Infinity
  let pushes = []
  const effects = {
    send: (member, bytes, token) => pushes.push({ member, token, ...decodeMessage(bytes).message }),
    setTimer: (timer, delayMs) => {
      if (timer === 'push') dueAt = at.now + delayMs
    },
    saveSoon() {},
    emit: ({ type, write }) => type === 'confirmed' && replica.confirmations.settled(write),
  }
  const replica = new Replica({ settings: defaultKvSettings, effects, random: () => 1, hasDisk })
  const deliver = () => {
    for (const { token } of pushes) if (token) replica.sendFinished(at, token)
  }
  const writer = {
    /** Stores one batch, and returns the digests of its writes. */
    write(keys) {
      const options = { ttlMs: 0, acks: 1, isTraced: false }
      const writes = [...keys].map((key) => replica.write(at, key, Uint8Array.of(1), options))
      replica.saved(at, replica.batches.take())
      deliver()
      return writes.map(({ digest }) => digest)
    },
    confirm: (member, digests) =>
      replica.message(at, member, encodeMessage({ type: 'confirm', digests })),
    wait(ms) {
      at = { now: at.now + ms, wallMs: at.wallMs + ms }
      if (dueAt > at.now) return
      dueAt = Infinity
      replica.timerFired(at, 'push')
      deliver()
    },
    /** The keys of each push that the member has got since the first writes. */
    pushedTo: (name) =>
      pushes
        .filter(({ member, type }) => member === name && type === 'push')
        .map(({ writes }) => writes.map(({ key }) => key).join('')),
  }
  replica.start(at, 'writer')
  for (const name of ['fast', 'slow']) replica.memberUp(at, name)
  const digests = writer.write(firstKeys)
  for (const name of ['fast', 'slow']) writer.confirm(name, digests)
  pushes = []
  return writer
}

describe('a peer whose confirmations came too late to be needed', () => {
  it('gets the writes of the next 10 ms in one push', () => {
    const { pushedTo, wait, write } = writerAfter('ab')
    for (const key of 'cd') write(key)
    wait(9)
    expect(pushedTo('slow')).toEqual([])
    wait(1)
    expect(pushedTo('slow')).toEqual(['cd'])
  })

  it('does not delay the pushes to the faster peer', () => {
    const { pushedTo, write } = writerAfter('ab')
    for (const key of 'cd') write(key)
    expect(pushedTo('fast')).toEqual(['c', 'd'])
  })

  it('gets the first write after a pause at once', () => {
    const { pushedTo, wait, write } = writerAfter('ab')
    wait(10)
    write('c')
    expect(pushedTo('slow')).toEqual(['c'])
  })

  it('gets every write at once after it has stood in for the faster peer', () => {
    const { confirm, pushedTo, wait, write } = writerAfter('ab')
    const digests = write('c')
    wait(10)
    confirm('slow', digests)
    write('d')
    expect(pushedTo('slow')).toEqual(['c', 'd'])
  })

  it('competes with the faster peer again after 200 ms', () => {
    const { pushedTo, wait, write } = writerAfter('ab')
    wait(200)
    for (const key of 'cd') write(key)
    expect(pushedTo('slow')).toEqual(['c', 'd'])
  })

  it('gets every write at once if the writes come one at a time', () => {
    const { pushedTo, write } = writerAfter('a')
    write('c')
    expect(pushedTo('slow')).toEqual(['c'])
  })

  it('gets every write at once from a store without a disk', () => {
    const { pushedTo, write } = writerAfter('ab', false)
    write('c')
    expect(pushedTo('slow')).toEqual(['c'])
  })
})
