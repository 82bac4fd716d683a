import { describe, expect, it } from 'vitest'
import { PacketOpener } from '../../src/wire/packet-opener.ts'
import { StreamReader } from '../../src/wire/stream-reader.ts'
import {
  bytesOf,
  fromHex,
  oneKey,
  pingMessage,
  pushPullMessage,
  seal,
  securityOf,
  userMessage,
} from './stream-samples.ts'

const plain = securityOf()
const keyed = securityOf({ keyring: oneKey() })
const labelled = securityOf({ label: bytesOf('ab') })

/** Feeds the stream one byte at a time, so that the result cannot depend on how TCP splits it. */
function rejectionOf(bytes, security, role = 'request') {
  const reader = new StreamReader(security, role)
  for (const byte of bytes) {
    reader.push(Uint8Array.of(byte))
    if (reader.step(65_536) === 'rejected') return reader.failure
  }
  reader.end()
  reader.step(65_536)
  return reader.failure
}

describe('the stream reader', () => {
  it.each([
    ['an HTTP request', bytesOf('GET /metrics HTTP/1.1\r\n\r\n')],
    ['an HTTP response', bytesOf('HTTP/1.1 400 Bad Request\r\n\r\n')],
    ['a TLS handshake', fromHex('16 0301 0200 01')],
    ['a TLS alert', fromHex('15 0303 0002 0246')],
    ['an SSH banner', bytesOf('SSH-2.0-OpenSSH_9.2\r\n')],
    ["PostgreSQL's request for TLS", fromHex('00000008 04d2162f')],
    ['a header of the PROXY protocol', bytesOf('\r\n\r\n\0\r\nQUIT\n')],
    ['a newline', bytesOf('\n')],
  ])('does not blame a wrong key or label when it receives %s', (_, bytes) => {
    for (const role of ['request', 'reply']) {
      for (const security of [plain, keyed, labelled]) {
        expect(rejectionOf(bytes, security, role)).toMatch(/^(unknown-type|malformed|truncated)$/)
      }
    }
  })

  it.each([
    ['ping', pingMessage()],
    ['push/pull', pushPullMessage(3, new Uint8Array(0))],
    ['user message', userMessage(bytesOf('hello'))],
  ])("still reports a key or label mismatch in a real member's %s", (_, message) => {
    expect(rejectionOf(seal(message, plain), keyed)).toBe('plaintext')
    expect(rejectionOf(seal(message, keyed), plain)).toBe('no-key')
    expect(rejectionOf(seal(message, plain), labelled)).toBe('label-missing')
    expect(rejectionOf(seal(message, keyed), labelled)).toBe('label-missing')
  })
})

describe('PacketOpener', () => {
  it.each([
    ['a key', keyed],
    ['a label', labelled],
  ])('rejects a StatsD packet as an unknown type if the member has %s', (_, security) => {
    const opener = new PacketOpener()
    expect(opener.open(bytesOf('requests:1|c'), security)).toBe(false)
    expect(opener.failure).toBe('unknown-type')
  })
})
