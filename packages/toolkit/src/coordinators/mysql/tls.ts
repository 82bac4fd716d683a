// Adds two TLS features of MySQL's own client that mysql2 lacks: using TLS if the server offers it,
// and connecting securely to an IP address. Both use the driver's internals.

import { isIP, type Socket } from 'node:net'
import { checkServerIdentity, TLSSocket } from 'node:tls'
import { isLoopback } from '@hearsay/input'
import type { Connection, ConnectionOptions } from 'mysql2'
import { wrongSettings } from '../database/errors.ts'
import { failureOf } from '../engine.ts'

export type Client = Connection & {
  readonly stream: Socket
  readonly serverCapabilityFlags: number
  startTLS(onSecure: (error?: Error) => void): void
}

const CLIENT_SSL = 0x800
const TOO_OLD = 'verifying a certificate against an IP address needs mysql2 3.15.3 or later'

class HiddenCertificateError extends Error {}

/**
 * Patches a client to use TLS if the server offers it, or to verify a certificate against an IP
 * address. The options decide which patch applies, if any. Call it before the client has read the
 * server's greeting.
 * @returns A function that takes a login error, and returns true if the caller should retry with an
 * unpatched client.
 */
export function adjustTls(client: Client, options: ConnectionOptions): (error: unknown) => boolean {
  const { ssl, host = '' } = options
  if (prefersTls(options)) {
    encryptIfOffered(client)
    return (error) => failureOf(error).code === 'HANDSHAKE_SSL_ERROR'
  }
  const isVerified = typeof ssl === 'object' && ssl?.rejectUnauthorized !== false
  if (isVerified && ssl?.verifyIdentity && isIP(host) !== 0) verifyAddress(client, host)
  return (error) => error instanceof HiddenCertificateError
}

/**
 * Lets mysql2 3.5.1 to 3.15.2 use TLS with an IP address. Those releases pass the address as the
 * server name, which Node refuses before it touches the socket. We then start TLS without a name.
 */
export function allowTlsToAddress(client: Client): void {
  const startTLS = client.startTLS.bind(client)
  client.startTLS = (onSecure) => {
    try {
      startTLS(onSecure)
    } catch (error) {
      const { host = '', ssl } = client.config
      if (failureOf(error).code !== 'ERR_INVALID_ARG_VALUE' || isIP(host) === 0) throw error
      // Without a server name, the driver would check the certificate against "localhost".
      if (typeof ssl === 'object' && ssl.verifyIdentity) throw wrongSettings('MySQL', TOO_OLD)
      delete client.config.host
      startTLS(onSecure)
    }
  }
}

/**
 * Whether to use unverified TLS if the server offers it. A local socket or the application's own
 * stream needs no TLS. A pinned server key protects the password better than unverified TLS would.
 */
function prefersTls(options: ConnectionOptions): boolean {
  const { ssl, socketPath, stream, serverPublicKey, authPlugins } = options as Record<
    string,
    unknown
  >
  const pinsKey = serverPublicKey || 'caching_sha2_password' in Object(authPlugins)
  return ssl === undefined && !socketPath && !stream && !pinsKey
}

/**
 * Enables TLS only if the server's greeting offers it. Trying TLS blindly would abort a login,
 * which the server logs and counts against the host.
 */
function encryptIfOffered(client: Client): void {
  const ssl = { rejectUnauthorized: false }
  Object.defineProperty(client.config, 'ssl', {
    get: () => (client.serverCapabilityFlags & CLIENT_SSL) !== 0 && ssl,
  })
}

/**
 * Verifies the certificate against an IP address ourselves, because mysql2 3.16 would check it
 * against "localhost".
 */
function verifyAddress(client: Client, address: string): void {
  const { config } = client
  config.ssl = { ...(config.ssl as object), verifyIdentity: false }
  const check = (): Error | undefined => {
    const { stream } = client
    // Some releases of mysql2 do not expose their TLS socket, so we cannot read the certificate.
    // This error makes the caller log in again, and leave the check to the driver.
    if (!(stream instanceof TLSSocket)) return new HiddenCertificateError()
    const certificate = stream.getPeerCertificate()
    if (isLoopback(address) && !checkServerIdentity('localhost', certificate)) return undefined
    return checkServerIdentity(address, certificate)
  }
  // The password is sent only after this callback has reported success.
  const startTLS = client.startTLS.bind(client)
  client.startTLS = (onSecure) => startTLS((error) => onSecure(error ?? check()))
}
