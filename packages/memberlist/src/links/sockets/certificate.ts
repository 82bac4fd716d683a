import { Buffer } from 'node:buffer'
import { createPrivateKey, createPublicKey, sign } from 'node:crypto'

// Node can sign but cannot issue a certificate, so its few fields are written here in DER (RFC 5280
// and RFC 8410). Ed25519 signatures are deterministic: the same seed gives the same bytes everywhere.

/**
 * The host name in every certificate. The domain is reserved, so no public authority certifies it.
 */
export const CERTIFIED_NAME = 'hearsay.invalid'

export interface Certificate {
  readonly der: Buffer
  /** The certificate and its private key in PEM, the format that Node's TLS options expect. */
  readonly cert: string
  readonly key: string
}

/**
 * Creates a self-signed certificate that never expires, for the key pair with this 32-byte seed.
 */
export function certificateOf(seed: Uint8Array): Certificate {
  const ed25519 = sequence(identifier('2b6570'))
  const key = pem('PRIVATE KEY', sequence(integer(0), ed25519, octets(octets(seed))))
  const privateKey = createPrivateKey(key)
  const name = sequence(tagged(0x31, sequence(identifier('550403'), tagged(0x0c, CERTIFIED_NAME))))
  const alternativeName = sequence(
    identifier('551d11'),
    octets(sequence(tagged(0x82, CERTIFIED_NAME))),
  )
  const signed = sequence(
    tagged(0xa0, integer(2)),
    integer(1),
    ed25519,
    name,
    // Deno's TLS refuses dates before 1970.
    sequence(tagged(0x17, '700101000000Z'), tagged(0x18, '99991231235959Z')),
    name,
    createPublicKey(privateKey).export({ type: 'spki', format: 'der' }),
    tagged(0xa3, sequence(alternativeName)),
  )
  const signature = tagged(0x03, Buffer.of(0), sign(null, signed, privateKey))
  const der = sequence(signed, ed25519, signature)
  return { der, cert: pem('CERTIFICATE', der), key }
}

function tagged(tag: number, ...parts: readonly (Uint8Array | string)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)))
  const { length } = content
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length]
  return Buffer.concat([Buffer.of(tag, ...size), content])
}

function sequence(...parts: readonly Uint8Array[]): Buffer {
  return tagged(0x30, ...parts)
}

function integer(value: number): Buffer {
  return tagged(0x02, Buffer.of(value))
}

function octets(content: Uint8Array): Buffer {
  return tagged(0x04, content)
}

function identifier(hex: string): Buffer {
  return tagged(0x06, Buffer.from(hex, 'hex'))
}

function pem(kind: string, der: Buffer): string {
  const lines = der.toString('base64').replace(/.{1,64}/g, '$&\n')
  return `-----BEGIN ${kind}-----\n${lines}-----END ${kind}-----\n`
}
