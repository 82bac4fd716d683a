import { createPrivateKey, X509Certificate } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { withoutSecrets } from '../../arguments/secrets.ts'
import { encodingOf } from '../../encoding.ts'
import { MemberlistError } from '../../errors.ts'
import { systemCode } from '../errors.ts'

const MAX_PEM_MIB = 1

export interface KeyPairFiles {
  readonly certFile: string
  readonly keyFile: string
}

export interface KeyPair {
  readonly cert: string
  readonly key: string
  readonly expiresAt: number
}

/**
 * Reads a certificate that is valid now, and its private key.
 * @throws MemberlistError ERR_CONFIG
 */
export async function loadKeyPair({ certFile, keyFile }: KeyPairFiles): Promise<KeyPair> {
  const [cert, leaf] = await readPem('certificate', certFile, (pem) => new X509Certificate(pem))
  const [key, privateKey] = await readPem('key', keyFile, createPrivateKey)
  const refusal = (reason: string) => certificateError(certFile, reason)
  const expiresAt = Date.parse(leaf.validTo)
  if (expiresAt < Date.now()) throw refusal(`expired on ${leaf.validTo}`)
  if (Date.parse(leaf.validFrom) > Date.now())
    throw refusal(`is not valid before ${leaf.validFrom}`)
  if (!leaf.checkPrivateKey(privateKey)) {
    const isChain = cert.split('-----BEGIN CERTIFICATE').length > 2
    const order = isChain ? ", or its chain does not begin with that key's certificate" : ''
    throw refusal(`does not belong to the key ${keyFile}${order}`)
  }
  return { cert, key, expiresAt }
}

export function certificateError(certFile: string, reason: string): MemberlistError {
  return new MemberlistError('ERR_CONFIG', `The TLS certificate ${certFile} ${reason}.`, {
    data: { file: certFile },
  })
}

export async function readPem<Parsed>(
  what: string,
  file: string,
  parse: (pem: string) => Parsed,
): Promise<[string, Parsed]> {
  // Passing the PEM content instead of a path is an easy mistake, and the error must not print a
  // key.
  if (typeof file !== 'string' || file.includes('-----BEGIN')) {
    throw new MemberlistError(
      'ERR_CONFIG',
      `The TLS ${what} must be given as the path of a PEM file.`,
    )
  }
  const path = withoutSecrets(file)
  const refusal = (reason: string, cause?: unknown): MemberlistError =>
    new MemberlistError('ERR_CONFIG', `The TLS ${what} ${path} ${reason}.`, {
      data: { file: path },
      cause: path === file ? cause : undefined,
    })
  let pem: string | undefined
  try {
    pem = await readText(file)
    if (pem !== undefined) return [pem, parse(pem)]
  } catch (cause) {
    if (cause instanceof MemberlistError) throw cause
    const why = pem === undefined ? systemCode(cause) : whyUnreadable(pem, what === 'key')
    throw refusal(`cannot be read: ${why}`, cause)
  }
  throw refusal(`is larger than the limit of ${MAX_PEM_MIB} MiB`)
}

/** Names the mistake in a file that OpenSSL refused, since OpenSSL's error codes do not. */
function whyUnreadable(pem: string, expectsKey: boolean): string {
  const hasKey = pem.includes('PRIVATE KEY-----')
  const hasCertificate = pem.includes('CERTIFICATE-----')
  if (expectsKey && pem.includes('ENCRYPTED'))
    return 'it has a passphrase, which `openssl pkey` can remove'
  if (expectsKey ? hasKey : hasCertificate) return 'its PEM text is damaged'
  if (hasKey) return 'it holds a private key instead'
  if (hasCertificate) return 'it holds a certificate instead'
  return `it holds no ${expectsKey ? 'private key' : 'certificate'} in PEM format`
}

/**
 * Reads a PEM file, or returns undefined if it is too large. Latin-1 files work too, because only
 * the ASCII blocks matter.
 */
async function readText(file: string): Promise<string | undefined> {
  const maxBytes = MAX_PEM_MIB * 2 ** 20
  const bytes = Buffer.concat(
    (await createReadStream(file, { end: maxBytes }).toArray()) as Buffer[],
  )
  if (bytes.length > maxBytes) return undefined
  // Remove all byte order marks. Concatenated files may have several, and OpenSSL skips a PEM block
  // that follows such a mark.
  return new TextDecoder(encodingOf(bytes, `The TLS file ${withoutSecrets(file)}`))
    .decode(bytes)
    .replaceAll('\uFEFF', '')
}
