import { constants, X509Certificate } from 'node:crypto'
import type { SecureContext, SecureContextOptions, TLSSocket } from 'node:tls'
import { nodeTls } from '../../builtins.ts'
import { systemCode } from '../errors.ts'
import { certificateError, loadKeyPair, readPem } from './key-pair.ts'

/** Mutual TLS from PEM files. The files are read again every five seconds. */
export interface TlsOptions {
  /** Our certificate, followed by any intermediate ones. We present it as server and as client. */
  readonly certFile: string
  /** The file with the private key for `certFile`. */
  readonly keyFile: string
  /**
   * The file with the certificate authorities that may sign peers' certificates. The system's
   * authorities are not trusted.
   */
  readonly caFile: string
  /**
   * The name that a peer's certificate must contain when we connect to that peer. Default: the
   * peer's IP address.
   */
  readonly serverName?: string | undefined
}

export interface Credentials {
  readonly options: SecureContextOptions
  readonly context: SecureContext
  readonly expiresAt: number
}

/**
 * Reads and checks the files. Returns `current` if they have not changed.
 * @throws MemberlistError ERR_CONFIG
 */
export async function loadCredentials(
  { certFile, keyFile, caFile }: TlsOptions,
  current?: Credentials,
): Promise<Credentials> {
  const { cert, key, expiresAt } = await loadKeyPair({ certFile, keyFile })
  const [ca] = await readPem('CA certificate', caFile, (pem) => new X509Certificate(pem))
  if (current?.options.cert === cert && current.options.ca === ca) return current
  // Turn off resumption and renegotiation, which would skip the check of the peer's certificate.
  const options = {
    cert,
    key,
    ca,
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  }
  try {
    return { options, context: nodeTls().createSecureContext(options), expiresAt }
  } catch (error) {
    throw certificateError(certFile, `cannot be used: ${systemCode(error)}`)
  }
}

/**
 * Checks the files as opening a transport does, without binding a port.
 * @throws MemberlistError ERR_CONFIG
 */
export async function checkTlsFiles(files: TlsOptions): Promise<void> {
  await loadCredentials(files)
}

/**
 * Returns why a client must be refused after its handshake, or undefined if it is authenticated.
 */
export function clientProblem(socket: TLSSocket): string | undefined {
  if (socket.getPeerCertificate().raw === undefined) return 'it presented no certificate'
  if (socket.authorized) return undefined
  const code = String(socket.authorizationError)
  return tlsProblem(code) ?? `its certificate is invalid (${code})`
}

const PROBLEMS: readonly (readonly [RegExp, string])[] = [
  [/^CERT_HAS_EXPIRED/, 'its certificate has expired'],
  [/^CERT_NOT_YET_VALID/, 'its certificate is not valid yet'],
  [/^UNABLE_TO_|SELF_SIGNED|^CERT_SIGNATURE/, 'its certificate is not signed by our CA'],
  [/ALTNAME/, 'its certificate does not have the expected address or server name'],
  [/^INVALID_PURPOSE/, 'its certificate is not meant for both servers and clients'],
  [/ALERT_.*(CERTIFICATE|UNKNOWN_CA)/, 'it does not accept our certificate'],
  [/WRONG_VERSION_NUMBER/, 'it does not use TLS'],
  [/^ERR_SSL_|^CERT_/, 'the handshake failed'],
]

/** Explains a TLS error code. Returns undefined for other codes, such as network errors. */
export function tlsProblem(code: string): string | undefined {
  const found = PROBLEMS.find(([pattern]) => pattern.test(code))
  return found && `${found[1]} (${code})`
}
