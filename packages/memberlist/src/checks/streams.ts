import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import type { StreamConnection } from '../transport/transport.ts'
import { type Bench, type Checks, each, LIMIT_MS, type Node } from './bench.ts'
import { assertHas, bytes, codeOf, eventually, readAll, text, turns } from './recorder.ts'

const soon = { timeoutMs: 10_000 }

async function streamBetween(from: Node, to: Node): Promise<[StreamConnection, StreamConnection]> {
  const ours = await from.transport.dial(to.transport.local, soon)
  return [ours, await to.recorder.nextStream()]
}

async function pair(bench: Bench) {
  const [alice, bob] = [await bench.node(), await bench.node()]
  const [ours, theirs] = await streamBetween(alice, bob)
  return { alice, bob, ours, theirs }
}

async function writeForEver(stream: StreamConnection): Promise<never> {
  for (;;) {
    await stream.write(new Uint8Array(100_000))
    await turns(1)
  }
}

/** Asserts that the peer closed the stream. Networks report that as a normal end or as an error. */
async function assertOver(read: Promise<unknown>): Promise<void> {
  const end = await read.catch((error: { code: string }) => error.code)
  if (end !== undefined) assert.equal(end, 'ERR_UNREACHABLE')
}

/**
 * Closes a stream whose peer still has work to do. A transport may give the peer only a moment to
 * close too, which a busy machine would miss, so the stream gets a new deadline.
 */
async function closeAndKeepWaiting(stream: StreamConnection): Promise<void> {
  await stream.close()
  stream.deadline(LIMIT_MS)
}

/**
 * Opens a stream that the accepting side drops after 20 ms. On a busy machine, the drop can come
 * before the dial has finished, and `ours` is then undefined.
 */
async function shortLivedPair(bench: Bench) {
  const [alice, bob] = [await bench.node(), await bench.node({ streamTimeoutMs: 20 })]
  const ours = await alice.transport.dial(bob.transport.local, soon).catch(assertBroken)
  return { alice, bob, ours, theirs: await bob.recorder.nextStream() }
}

function assertBroken(error: { code: string }): undefined {
  assert.equal(error.code, 'ERR_UNREACHABLE')
}

export const streamChecks: Checks = {
  'streams carry a request and a reply, and end on both sides': async (bench) => {
    const { alice, bob, ours, theirs } = await pair(bench)
    assert.deepEqual(ours.remote, bob.transport.local)
    assert.equal(theirs.remote.host, alice.transport.local.host)
    await ours.write(bytes('request'))
    assert.equal(text(await theirs.read()), 'request')
    await theirs.write(bytes('reply'))
    await theirs.close()
    assert.equal(text(await readAll(ours)), 'reply')
    assert.equal(await ours.read(), undefined)
    await ours.close()
    const counters = [alice.transport.counters, bob.transport.counters]
    await eventually(() => counters.every(({ streamsOpen }) => streamsOpen === 0))
    assertHas(alice.transport.counters, { streamsIn: 0, streamsOut: 1 })
    assertHas(bob.transport.counters, { streamsIn: 1, streamsOut: 0 })
  },

  'streams carry what is written right away, before the peer has taken them': async (bench) => {
    const [alice, bob] = [await bench.node(), await bench.node()]
    const ours = await alice.transport.dial(bob.transport.local, soon)
    await ours.write(bytes('request'))
    const theirs = await bob.recorder.nextStream()
    assert.equal(text(await theirs.read()), 'request')
  },

  'streams let the peer end its side first and still be answered': async (bench) => {
    const { ours, theirs } = await pair(bench)
    await ours.write(bytes('all'))
    const closed = closeAndKeepWaiting(ours)
    assert.equal(text(await readAll(theirs)), 'all')
    await closed
    await theirs.write(bytes('nobody reads this'))
    await theirs.close()
  },

  'streams carry five megabytes unchanged in both directions at once': async (bench) => {
    const { ours, theirs } = await pair(bench)
    for (const stream of [ours, theirs]) stream.deadline(LIMIT_MS)
    const sent = Buffer.alloc(5_000_000, 'abcdefg')
    const send = async (stream: StreamConnection) => {
      for (let at = 0; at < sent.length; at += 300_000) {
        await stream.write(sent.subarray(at, at + 300_000))
      }
    }
    const receive = async (stream: StreamConnection) => {
      const chunks: Uint8Array[] = []
      for (let length = 0; length < sent.length; length += chunks.at(-1)?.length ?? 0) {
        chunks.push((await stream.read()) ?? assert.fail('the stream ended early'))
      }
      return Buffer.concat(chunks)
    }
    const received = Promise.all([receive(ours), receive(theirs)])
    await Promise.all([send(ours), send(theirs)])
    for (const each of await received) assert.ok(each.equals(sent))
  },

  'streams hold a writer up while nobody reads, and let it go on afterwards': async (bench) => {
    const { ours, theirs } = await pair(bench)
    for (const stream of [ours, theirs]) stream.deadline(LIMIT_MS)
    const megabyte = new Uint8Array(1_000_000)
    let written = 0
    const writing = (async () => {
      for (; written < 64; written++) await ours.write(megabyte)
      await closeAndKeepWaiting(ours)
    })()
    // The writer counts as blocked once it has made no progress for 200 turns of the event loop.
    for (let quiet = 0, last = -1; quiet < 200; quiet++) {
      if (written !== last) [last, quiet] = [written, 0]
      await turns(1)
    }
    assert.ok(written < 64)
    assert.equal((await readAll(theirs)).length, 64_000_000)
    await writing
  },

  'streams give a writer that is held up for too long the deadline': async (bench) => {
    const { ours } = await pair(bench)
    ours.deadline(50)
    const write = async () => {
      for (let count = 0; count < 64; count++) await ours.write(new Uint8Array(1_000_000))
    }
    assert.equal(await codeOf(write()), 'ERR_TIMEOUT')
    assert.equal(await codeOf(ours.write(bytes('x'))), 'ERR_TIMEOUT')
  },

  'streams give a reader that waits for too long the deadline': async (bench) => {
    const { theirs } = await pair(bench)
    theirs.deadline(20)
    assert.equal(await codeOf(theirs.read()), 'ERR_TIMEOUT')
    assert.equal(await codeOf(theirs.read()), 'ERR_TIMEOUT')
  },

  'streams begin with the deadline of the transport, and a peer that stays silent is dropped':
    async (bench) => {
      const { bob, theirs } = await shortLivedPair(bench)
      assert.equal(await codeOf(theirs.read()), 'ERR_TIMEOUT')
      await eventually(() => bob.transport.counters.streamsOpen === 0)
    },

  'streams take a new deadline in place of the old one': async (bench) => {
    const [{ ours, theirs }, other] = [await pair(bench), await pair(bench)]
    theirs.deadline(20)
    theirs.deadline(10_000)
    other.theirs.deadline(40)
    assert.equal(await codeOf(other.theirs.read()), 'ERR_TIMEOUT')
    // The replaced deadline of 20 ms would have passed by now.
    await ours.write(bytes('late'))
    assert.equal(text(await theirs.read()), 'late')
    theirs.deadline(20)
    assert.equal(await codeOf(theirs.read()), 'ERR_TIMEOUT')
  },

  'streams that the handler forgets end with their deadline as well': async (bench) => {
    const { alice, bob, ours } = await shortLivedPair(bench)
    await ours?.close().catch(assertBroken)
    await eventually(() => bob.transport.counters.streamsOpen === 0)
    await eventually(() => alice.transport.counters.streamsOpen === 0)
  },

  'streams tell the reader when the peer destroyed them, at the latest with the next write': async (
    bench,
  ) => {
    const { ours, theirs } = await pair(bench)
    theirs.destroy()
    await assertOver(ours.read())
    assert.equal(await codeOf(writeForEver(ours)), 'ERR_UNREACHABLE')
  },

  'streams still give what came before they broke': async (bench) => {
    const { ours, theirs } = await pair(bench)
    await theirs.write(bytes('refused, because'))
    await turns(5)
    theirs.destroy()
    assert.equal(await codeOf(writeForEver(ours)), 'ERR_UNREACHABLE')
    assert.equal(text(await ours.read()), 'refused, because')
  },

  'streams that we destroyed fail what waits on them, and what comes later': async (bench) => {
    const { ours } = await pair(bench)
    const read = codeOf(ours.read())
    ours.destroy()
    ours.destroy()
    assert.equal(await read, 'ERR_ABORTED')
    assert.equal(await codeOf(ours.read()), 'ERR_ABORTED')
    assert.equal(await codeOf(ours.write(bytes('x'))), 'ERR_ABORTED')
    await ours.close()
  },

  'streams that we closed take no more, and drop what the peer still sends': async (bench) => {
    const { ours, theirs } = await pair(bench)
    const read = codeOf(ours.read())
    await Promise.all([closeAndKeepWaiting(ours), closeAndKeepWaiting(ours)])
    assert.equal(await read, 'ERR_ABORTED')
    assert.equal(await codeOf(ours.read()), 'ERR_ABORTED')
    assert.equal(await codeOf(ours.write(bytes('x'))), 'ERR_ABORTED')
    for (let count = 0; count < 64; count++) await theirs.write(new Uint8Array(100_000))
    await theirs.close()
  },

  'streams flush what was written before they are closed': async (bench) => {
    const { ours, theirs } = await pair(bench)
    void ours.write(new Uint8Array(3_000_000).fill(9))
    const closed = closeAndKeepWaiting(ours)
    assert.equal((await readAll(theirs)).length, 3_000_000)
    await closed
  },

  'streams fail a close that cannot flush': async (bench) => {
    const { ours } = await pair(bench)
    ours.deadline(50)
    void ours.write(new Uint8Array(64_000_000)).catch(() => undefined)
    assert.equal(await codeOf(ours.close()), 'ERR_TIMEOUT')
  },

  'streams take one read at a time': async (bench) => {
    const { ours, theirs } = await pair(bench)
    const first = ours.read()
    await assert.rejects(ours.read())
    await theirs.write(bytes('for the first'))
    assert.equal(text(await first), 'for the first')
  },

  'inbound streams over the bound are closed at once and counted, and there is room again later':
    async (bench) => {
      const [alice, bob] = [await bench.node(), await bench.node({ maxStreams: 2 })]
      const first = await streamBetween(alice, bob)
      await streamBetween(alice, bob)
      const third = alice.transport.dial(bob.transport.local, soon)
      await assertOver(third.then((stream) => stream.read()))
      assertHas(bob.transport.counters, { streamsIn: 2, streamsRefused: 1 })
      for (const stream of first) await stream.close()
      await eventually(() => bob.transport.counters.streamsOpen === 1)
      const [fourth, theirFourth] = await streamBetween(alice, bob)
      await fourth.write(bytes('room'))
      assert.equal(text(await theirFourth.read()), 'room')
    },

  'inbound streams before the start are refused': async (bench) => {
    const alice = await bench.node()
    const early = await bench.bound()
    const stream = await alice.transport.dial(early.local, soon)
    await assertOver(stream.read())
    assertHas(early.counters, { streamsIn: 0, streamsRefused: 1 })
  },

  'dialling an address where nobody listens fails as unreachable': async (bench) => {
    const [alice, gone] = [await bench.node(), await bench.node()]
    await gone.transport[Symbol.asyncDispose]()
    await assert.rejects(alice.transport.dial(gone.transport.local, soon), {
      code: 'ERR_UNREACHABLE',
      data: { ...gone.transport.local, reason: 'ECONNREFUSED' },
    })
  },

  ...each(
    {
      'a name': { host: 'localhost', port: 7946 },
      'port 0': { host: '127.0.0.1', port: 0 },
      'no port': { host: '127.0.0.1', port: Number.NaN },
    },
    (what) => `dialling ${what} is refused`,
    async (bench, to) => {
      const { transport } = await bench.node()
      assert.equal(await codeOf(transport.dial(to, soon)), 'ERR_ADDRESS')
    },
  ),

  'dialling stops when the signal fires, before, while, and not after': async (bench) => {
    const [alice, bob] = [await bench.node(), await bench.node()]
    const dial = (signal: AbortSignal) =>
      alice.transport.dial(bob.transport.local, { ...soon, signal })
    assert.equal(await codeOf(dial(AbortSignal.abort())), 'ERR_ABORTED')
    const during = new AbortController()
    const dialled = codeOf(dial(during.signal))
    during.abort()
    assert.equal(await dialled, 'ERR_ABORTED')
    const after = new AbortController()
    const stream = await dial(after.signal)
    after.abort()
    await stream.write(bytes('still there'))
    stream.destroy()
    await eventually(() => alice.transport.counters.streamsOpen === 0)
  },

  'dialling stops when the transport is closed meanwhile': async (bench) => {
    const [alice, bob] = [await bench.node(), await bench.node()]
    const dialled = codeOf(alice.transport.dial(bob.transport.local, soon))
    await alice.transport[Symbol.asyncDispose]()
    assert.equal(await dialled, 'ERR_CLOSED')
  },

  'closing with streams open breaks them on both sides': async (bench) => {
    const { alice, bob, ours, theirs } = await pair(bench)
    const ourRead = codeOf(ours.read())
    const theirEnd = assertOver(theirs.read())
    await alice.transport[Symbol.asyncDispose]()
    assert.equal(await ourRead, 'ERR_CLOSED')
    await theirEnd
    theirs.destroy()
    await eventually(() => bob.transport.counters.streamsOpen === 0)
    assert.equal(alice.transport.counters.streamsOpen, 0)
  },

  'closing with streams open does not wait for peers': async (bench) => {
    const { bob } = await pair(bench)
    await bob.transport[Symbol.asyncDispose]()
    assert.equal(bob.transport.counters.streamsOpen, 0)
  },
}
