// @module-tag slow
import { createServer } from 'node:net'
import { Keyring, Memberlist, MemberlistError } from '@hearsay/memberlist'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { handshake } from '../../src/daemon/diagnosis/handshake.ts'

ignoreStalls()

const host = '127.0.0.1'
const [OLD, NEW] = [1, 2].map((byte) => new Uint8Array(32).fill(byte))

async function member(name, keys, label = 'shop') {
  const keyring = keys.length > 0 ? new Keyring(keys) : undefined
  const list = await Memberlist.create({ name, label, keyring, bind: { host, port: 0 } })
  list.on('warning', () => {})
  onTestFinished(() => list.shutdown())
  return list
}

describe('The handshake with a missing member', () => {
  test.each([
    ['answers', 'has our keys', [NEW, OLD]],
    ['lacks-key', 'has removed the key with which we encrypt', [NEW]],
    ['other-key', 'encrypts with a key that we lack', [new Uint8Array(16), OLD]],
    ['other-key', 'has no key', []],
  ])('finds %s if it %s', async (expected, _, keys) => {
    const [self, other] = [await member('a', [OLD, NEW]), await member('b', keys)]
    if (expected === 'answers') await self.join([`${host}:${other.local.port}`])
    expect(await handshake(self, other.local)).toBe(expected)
  })

  const failure = (code, reason) => new MemberlistError(code, 'Failed.', { data: { reason } })

  test.each([
    ['expired', 'an expired certificate', failure('ERR_UNREACHABLE', 'CERT_HAS_EXPIRED')],
    ['other-key', 'a reply that we cannot decrypt', failure('ERR_PROTOCOL', 'undecryptable')],
    ['open', 'a timeout', failure('ERR_TIMEOUT')],
    ['open', 'an unexpected error', new Error('Failed.')],
  ])('finds %s after %s, and spends no time on other labels', async (expected, _, error) => {
    const internal = { reconnect: () => Promise.reject(error), findMismatch: vi.fn() }
    expect(await handshake({ internal }, { name: 'b', host, port: 7_946 })).toBe(expected)
    expect(internal.findMismatch).not.toHaveBeenCalled()
  })

  test('finds other-label if it has tried to join us with another label', async () => {
    const [self, other] = [await member('a', [OLD]), await member('b', [OLD], 'shpo')]
    await other.join([`${host}:${self.local.port}`], { retry: false }).catch(() => {})
    expect(await handshake(self, other.local)).toBe('other-label')
  })

  test.each([
    ['a proxy closes the connection', [OLD], undefined],
    ['a web server has the port', [OLD], 'HTTP/1.1 400 Bad Request\r\n\r\n'],
    ['Redis has the port', [OLD], '-ERR unknown command\r\n'],
    ['another program sends a line break', [OLD], '\r\nlogin: '],
    ['another program sends a line break, and we have no key', [], '\nlogin: '],
  ])('blames neither key nor label if %s', async (_, keys, reply) => {
    const proxy = createServer((socket) => {
      socket.on('error', () => {})
      if (reply === undefined) socket.destroy()
      else socket.resume().end(reply)
    })
    await new Promise((resolve) => proxy.listen(0, host, resolve))
    onTestFinished(() => void proxy.close())
    const target = { name: 'b', host, port: proxy.address().port }
    expect(await handshake(await member('a', keys), target)).toBe('open')
  })
})
