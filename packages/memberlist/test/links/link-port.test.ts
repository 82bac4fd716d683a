// @module-tag slow

import { Buffer } from 'node:buffer'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { connect, Socket } from 'node:net'
import { join } from 'node:path'
import * as tls from 'node:tls'
import { promisify } from 'node:util'
import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { linkLimits } from '../../src/links/limits.ts'
import { LinkPort } from '../../src/links/sockets/link-port.ts'
import { linkSecret, writePreamble } from '../../src/links/sockets/preamble.ts'
import { LinkSecrets } from '../../src/links/sockets/secrets.ts'
import { SocketPipe } from '../../src/links/sockets/socket-pipe.ts'
import { decodeTail, encodeTail } from '../../src/links/sockets/tail.ts'
import { Keyring } from '../../src/wire/keyring.ts'
import type { PacketSecurity } from '../../src/wire/packet-security.ts'

ignoreStalls()

const HOST = '127.0.0.1'
const one = new Uint8Array(16).fill(1)
const two = new Uint8Array(32).fill(2)
const open: { close(): unknown }[] = []

afterEach(async () => {
  for (const each of open.splice(0)) await each.close()
})

interface Side {
  readonly port: LinkPort
  readonly number: number
  readonly keyring: Keyring
  /** The next connection of a peer. */
  readonly accepted: () => Promise<SocketPipe>
}

async function side(
  keys: readonly Uint8Array[],
  { label = '', limits = {}, verifyIncoming = true } = {},
): Promise<Side> {
  const keyring = new Keyring(keys)
  const security: PacketSecurity = {
    label: Buffer.from(label),
    skipInboundLabelCheck: false,
    keyring,
    verifyIncoming,
    verifyOutgoing: true,
    encryptionVersion: 1,
    compression: false,
  }
  const port = new LinkPort(new LinkSecrets(security), { ...linkLimits, ...limits })
  open.push(port)
  const pipes: SocketPipe[] = []
  const waiting: ((pipe: SocketPipe) => void)[] = []
  const number = await port.listen(HOST, 0, (pipe) => {
    const next = waiting.shift()
    if (next === undefined) pipes.push(pipe)
    else next(pipe)
  })
  const accepted = (): Promise<SocketPipe> =>
    new Promise((resolve) => {
      const pipe = pipes.shift()
      if (pipe === undefined) waiting.push(resolve)
      else resolve(pipe)
    })
  return { port, number, keyring, accepted }
}

it.each([
  ['darwin', true],
  ['linux', false],
])('on %s, a TCP connection from our own address counts as local: %s', async (name, isLocal) => {
  needs('abstract sockets')
  const [from, to] = [await side([one]), await side([one])]
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue(name)
  open.push({ close: () => platform.mockRestore() })
  const pipes = await Promise.all([dial(from, to), to.accepted()])
  expect(pipes.map((pipe) => pipe?.isLocal)).toEqual([isLocal, isLocal])
})

function dial(from: Side, to: Side, attempt = 0): Promise<SocketPipe | undefined> {
  return new Promise((resolve) => {
    from.port.dial(HOST, to.number, attempt, resolve)
  })
}

/** What comes out of it, one frame at a time. */
function frames(pipe: SocketPipe, count: number): Promise<string[]> {
  return new Promise((resolve) => {
    const got: string[] = []
    const frame = (bytes: Uint8Array): void => {
      if (got.push(Buffer.from(bytes).toString()) === count) resolve(got)
    }
    const end = (): void => {
      resolve(got)
    }
    pipe.start({ frame, drained: () => undefined, closed: end })
  })
}

function framed(text: string): Buffer {
  const length = Buffer.alloc(4)
  length.writeUInt32BE(text.length)
  return Buffer.concat([length, Buffer.from(text)])
}

function closes(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    socket.on('error', () => undefined)
    socket.on('close', () => {
      resolve()
    })
  })
}

describe('a link between two members with the same key', () => {
  it.each([
    ['AES-128', [one]],
    ['AES-256', [two]],
    ['no key', []],
  ])('carries frames both ways, with %s', async (_what, keys) => {
    const [a, b] = [await side(keys), await side(keys)]
    const ours = await dial(a, b)
    const theirs = await b.accepted()
    if (ours === undefined) throw new Error('not connected')
    const heard = [frames(theirs, 2), frames(ours, 1)]
    ours.write(framed('one'))
    ours.write(framed('x'.repeat(100_000)))
    theirs.write(framed('two'))
    expect(await heard[0]).toEqual(['one', 'x'.repeat(100_000)])
    expect(await heard[1]).toEqual(['two'])
  })
})

describe('two members on the same machine', () => {
  beforeEach(() => needs('abstract sockets'))

  it.each([
    ['with a key', [one]],
    ['without a key', []],
  ])('connect over a Unix socket instead of TCP, %s', async (_what, keys) => {
    const [a, b] = [await side(keys), await side(keys)]
    const nobodys = 1
    b.port.listenOnUnixSocket(HOST, nobodys)
    const link = await dial(a, { ...b, number: nobodys })
    const heard = frames(await b.accepted(), 1)
    link?.write(framed('near'))
    expect(await heard).toEqual(['near'])
  })

  it('fall back to TCP if a process with a different gossip key is listening on the Unix socket', async () => {
    const [a, b, stranger] = [await side([one]), await side([one]), await side([two])]
    stranger.port.listenOnUnixSocket(HOST, b.number)
    const link = await dial(a, b)
    const heard = frames(await b.accepted(), 1)
    link?.write(framed('all the same'))
    expect(await heard).toEqual(['all the same'])
    expect(stranger.port.counters.strangers).toBe(1)
  })
})

it('a pipe closes only once, even if its socket has just failed', () => {
  const socket = new Socket()
  socket.on('error', () => undefined)
  vi.spyOn(socket, '_write').mockImplementation((_bytes, _encoding, done) =>
    done(new Error('gone')),
  )
  const pipe = new SocketPipe(socket, '')
  pipe.write(framed('one'))
  const listeners = socket.listenerCount('close')
  for (const _ of [1, 2, 3]) pipe.close()
  expect(socket.listenerCount('close') - listeners).toBe(1)
})

it('a SocketPipe combines several frames into one socket write even if the caller awaits between them', async () => {
  const socket = new Socket()
  const write = vi.spyOn(socket, '_write').mockImplementation((_bytes, _encoding, done) => done())
  const pipe = new SocketPipe(socket, '')
  for (let left = 1_000; left > 0; left--) {
    pipe.write(framed('one'))
    await Promise.resolve()
  }
  pipe.finish()
  expect(Buffer.concat(write.mock.calls.map(([bytes]) => bytes as Buffer))).toHaveLength(7_000)
  expect(write.mock.calls.length).toBeLessThan(20)
})

describe("an exiting process's last encrypted frames, which are delivered outside their connection,", () => {
  /** Frames "two" and "three" stay behind. */
  async function ending() {
    const [a, b] = [await side([one]), await side([one])]
    const [ours, theirs] = [await dial(a, b), await b.accepted()]
    ours?.write(framed('one'))
    // The first write of a turn needs no other way.
    expect(ours?.finish()).toBeUndefined()
    for (const text of ['two', 'three']) ours?.write(framed(text))
    const rest = ours?.finish()
    if (ours === undefined || rest === undefined) throw new Error('nothing stayed behind')
    ours.close()
    return { theirs, rest }
  }

  it("are read once and in order, even if they arrive before the connection's earlier bytes", async () => {
    const { theirs, rest } = await ending()
    const heard = frames(theirs, 9)
    theirs.append(rest)
    theirs.append(rest)
    expect(await heard).toEqual(['one', 'two', 'three'])
  })

  it("are discarded if some of the connection's earlier bytes are missing", async () => {
    const { theirs, rest } = await ending()
    theirs.append({ ...rest, offset: rest.offset + 1 })
    expect(await frames(theirs, 9)).toEqual(['one'])
  })

  it('are discarded if they are passed to a different connection that uses the same key', async () => {
    const [{ rest }, { theirs }] = [await ending(), await ending()]
    theirs.append(rest)
    expect(await frames(theirs, 9)).toEqual(['one'])
  })

  it('decode to what was encoded, and arbitrary bytes never make the decoder throw', async () => {
    const bytes = fc.uint8Array().map((each) => Buffer.from(each))
    await fc.assert(
      fc.property(
        fc.record({ connection: fc.string(), offset: fc.maxSafeNat(), bytes }),
        (rest) => {
          expect(decodeTail(encodeTail(rest).subarray(4))).toEqual(rest)
          decodeTail(rest.bytes)
        },
      ),
    )
  })
})

it('an open link may stay idle for longer than the preamble timeout', async () => {
  const [a, b] = [await side([one]), await side([one])]
  const connected = once(b.port.server, 'connection')
  const ours = await dial(a, b)
  const heard = frames(await b.accepted(), 1)
  // A socket's idle timer follows the real clock, so check that it is off.
  const [socket] = await connected
  expect(socket.timeout).toBe(0)
  vi.advanceTimersByTime(linkLimits.preambleMs + 1)
  ours?.write(framed('still here'))
  expect(await heard).toEqual(['still here'])
})

describe('a connecting peer', () => {
  it('is rejected before the TLS handshake if it has a different key', async () => {
    const [a, b] = [await side([one]), await side([two])]
    expect(await dial(a, b)).toBeUndefined()
    expect(b.port.counters.strangers).toBe(1)
  })

  it.each([
    ['with a key', one],
    ['without a key', undefined],
  ])('is rejected if it disconnects in the middle of its preamble (%s)', async (_what, key) => {
    const b = await side(key ? [key] : [])
    const socket = connect({ host: HOST, port: b.number })
    socket.end(writePreamble(linkSecret(key, new Uint8Array(0))).subarray(0, 20))
    await closes(socket)
    expect(b.port.counters.strangers).toBe(1)
  })

  it('is rejected if it has a different label, whether or not it has a key', async () => {
    for (const keys of [[one], []]) {
      const [a, b] = [await side(keys, { label: 'a' }), await side(keys, { label: 'b' })]
      const pipe = await dial(a, b)
      if (pipe !== undefined) expect(await frames(pipe, 1)).toEqual([])
      expect(b.port.counters.strangers).toBe(1)
    }
  })

  it('is rejected if it has no key and the listener has one, unless the listener accepts plaintext', async () => {
    const clear = await side([])
    const strict = await side([one])
    const pipe = await dial(clear, strict)
    if (pipe !== undefined) expect(await frames(pipe, 1)).toEqual([])
    expect(strict.port.counters.strangers).toBe(1)
    const lenient = await side([one], { verifyIncoming: false })
    const taken = await dial(clear, lenient)
    const heard = frames(await lenient.accepted(), 1)
    taken?.write(framed('hello'))
    expect(await heard).toEqual(['hello'])
  })

  it("connects with its second key if the listener does not have the peer's primary key yet", async () => {
    const [a, b] = [await side([two, one]), await side([one])]
    expect(await dial(a, b, 0)).toBeUndefined()
    expect(await dial(a, b, 1)).toBeDefined()
  })

  it('is rejected after its key was removed', async () => {
    const [a, b] = [await side([one]), await side([one, two])]
    expect(await dial(a, b)).toBeDefined()
    b.keyring.use(two)
    b.keyring.remove(one)
    expect(await dial(a, b)).toBeUndefined()
  })
})

describe('a client without the gossip key', () => {
  it('is disconnected if it sends nothing and its connection slot is needed, so that it cannot block real members', async () => {
    const limits = { unproven: 3, preambleMs: 60_000 }
    const [a, b] = [await side([one]), await side([one], { limits })]
    const silent = Array.from({ length: 5 }, () => connect(b.number, HOST))
    await Promise.all(silent.slice(0, 2).map(closes))
    expect(await dial(a, b)).toBeDefined()
    expect(b.port.counters.crowdedOut).toBeGreaterThanOrEqual(2)
    for (const socket of silent) socket.destroy()
  })

  it('cannot exceed the connection limit by opening many connections in one turn of the event loop', async () => {
    const { port } = await side([one], { limits: { unproven: 2 } })
    const sockets = Array.from({ length: 5 }, () => new Socket())
    for (const socket of sockets) port.server.emit('connection', socket)
    expect(sockets.map(({ destroyed }) => destroyed)).toEqual([true, true, true, false, false])
    expect(port.counters.crowdedOut).toBe(3)
  })

  it('gets no link by presenting a certificate that this machine trusts', async () => {
    const path = (name: string): string => join(import.meta.dirname, name)
    const { stdout } = await promisify(execFile)(
      process.execPath,
      [
        '--import',
        new URL('../../../../scripts/typescript.mjs', import.meta.url).href,
        path('impostor.mjs'),
      ],
      { env: { ...process.env, NODE_EXTRA_CA_CERTS: path('fixtures/trusted-certificate.pem') } },
    )
    expect(stdout).toBe('an ordinary client: trusted\nwe: no link\n')
  })

  it('cannot reconnect with a session ticket that it received while it still had the key', async () => {
    const b = await side([one])
    const { psk, identity } = linkSecret(one, new Uint8Array(0)).credentials
    const enter = (options: tls.ConnectionOptions): tls.TLSSocket => {
      const socket = connect(b.number, HOST)
      // Anybody can repeat a preamble that it heard.
      socket.write(writePreamble(linkSecret(one, new Uint8Array(0))))
      return tls.connect({
        socket,
        minVersion: 'TLSv1.3',
        ciphers: 'TLS_AES_128_GCM_SHA256:PSK',
        checkServerIdentity: () => undefined,
        ...options,
      })
    }
    const member = enter({ pskCallback: () => ({ psk, identity }) })
    const ticket = new Promise<Buffer>((resolve) => {
      member.on('session', resolve)
    })
    const theirs = await b.accepted()
    theirs.write(framed('the first answer brings the ticket'))
    const session = await ticket
    member.destroy()
    const outsider = enter({ session })
    const outcome = await new Promise((resolve) => {
      outsider.on('secureConnect', () => resolve('came back'))
      outsider.on('error', () => resolve('refused'))
    })
    outsider.destroy()
    expect(outcome).toBe('refused')
  })

  it('gets no link by replaying a recorded preamble', async () => {
    const b = await side([one])
    const preamble = writePreamble(linkSecret(one, new Uint8Array(0)))
    const socket = connect(b.number, HOST)
    socket.write(Buffer.concat([preamble, framed('hello')]))
    await closes(socket)
    expect(b.port.counters).toEqual({ strangers: 0, silent: 0, crowdedOut: 0 })
  })
})
