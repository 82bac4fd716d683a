import { Buffer } from 'node:buffer'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { expect, it } from 'vitest'
import { commonHandshake } from '../../src/links/sockets/handshakes.ts'
import { linkSecret, readPreamble, writePreamble } from '../../src/links/sockets/preamble.ts'

const secret = linkSecret(Buffer.alloc(32, 1), Buffer.from('shop'))
const { cert, key } = secret.credentials.certificate()
const certificate = new X509Certificate(cert)

it('the link certificate is self-signed, and is not a certificate authority', () => {
  expect(certificate.verify(certificate.publicKey)).toBe(true)
  expect(certificate.checkPrivateKey(createPrivateKey(key))).toBe(true)
  expect(certificate.ca).toBe(false)
})

it('the link certificate is valid from 1970 to 9999, so the clock does not matter', () => {
  expect(Date.parse(certificate.validFrom)).toBe(0)
  expect(new Date(certificate.validTo).getUTCFullYear()).toBe(9999)
})

it("the link certificate's bytes never change, since members of all releases compare them", () => {
  expect(certificate.fingerprint256.replaceAll(':', '')).toMatchInlineSnapshot(
    `"0CBD6F6719B7BBC98F7012CAA038BA5D2C2601237AE91D6143DFE4E915C42A52"`,
  )
})

it('the certificate handshake is used only if one side runs on Bun or Deno', () => {
  const [node, bun] = [1, 2].map((lowest) => ({ lowest, highest: 2 }))
  const peers = [{ lowest: 1, highest: 1 }, node, bun]
  expect(peers.map((each) => commonHandshake(node, each))).toEqual([1, 1, 2])
  expect(peers.map((each) => commonHandshake(bun, each))).toEqual([undefined, 2, 2])
})

it("a link's preamble is rejected if the byte that selects the handshake type was changed in transit", () => {
  const preamble = writePreamble(secret, 1)
  expect(readPreamble(preamble, [secret])).toEqual({ secret, handshake: 1 })
  preamble[3] = 2
  expect(readPreamble(preamble, [secret])).toBeUndefined()
})
