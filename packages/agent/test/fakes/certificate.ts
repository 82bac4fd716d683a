import { generateKeyPairSync, randomUUID, sign, X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'

function der(tag: number, ...parts: (Uint8Array | string)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)))
  const { length } = content
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length]
  return Buffer.concat([Buffer.of(tag, ...size), content])
}
const sequence = (...parts: Uint8Array[]) => der(0x30, ...parts)
const identifier = (hex: string) => der(0x06, Buffer.from(hex, 'hex'))
const startOf = (year: number) => der(0x18, `${year}0101000000Z`)

/** Writes a self-signed certificate for 127.0.0.`host` and its key into a new folder. */
export function certificate({ from = 2000, until = 2999, host = 1 } = {}) {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519')
  const ed25519 = sequence(identifier('2b6570'))
  const name = sequence(der(0x31, sequence(identifier('550403'), der(0x0c, randomUUID()))))
  const address = der(0x04, sequence(der(0x87, Buffer.of(127, 0, 0, host))))
  const signed = sequence(
    der(0xa0, der(0x02, Buffer.of(2))),
    der(0x02, Buffer.of(1)),
    ed25519,
    name,
    sequence(startOf(from), startOf(until)),
    name,
    publicKey.export({ type: 'spki', format: 'der' }),
    der(0xa3, sequence(sequence(identifier('551d11'), address))),
  )
  const signature = der(0x03, Buffer.of(0), sign(null, signed, privateKey))
  const cert = new X509Certificate(sequence(signed, ed25519, signature)).toString()
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' })
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-tls-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [certFile, keyFile] = [join(folder, 'tls.crt'), join(folder, 'tls.key')]
  writeFileSync(certFile, cert)
  writeFileSync(keyFile, key)
  return { cert, key, certFile, keyFile, folder }
}
