import type { Socket } from 'node:net'
import { createSecureContext, createServer, type Server } from 'node:tls'
import {
  certificateError,
  type KeyPair,
  type KeyPairFiles,
  loadKeyPair,
} from '@hearsay/memberlist/internal'
import { reasonOf, systemCode } from '../../../failure.ts'
import type { Log } from '../../logging/log.ts'

const renewalMs = 5_000
/** The first byte of a TLS handshake. No HTTP request begins with it. */
const HANDSHAKE = 0x16

interface Opening {
  readonly socket: Socket
  readonly finish: (opened: Socket) => void
}

/**
 * Performs the TLS handshakes for the HTTP server, with a certificate that may be renewed.
 *
 * Node's HTTPS server drops a client that sends plain HTTP, without a word. So we look at the first
 * byte, and pass such a connection on as it is. The API then answers its health checks, and tells
 * any other request to use https://.
 */
export class TlsGate implements Disposable {
  private readonly files: KeyPairFiles
  private readonly log: Pick<Log, 'info' | 'warn'>
  /** This server never listens. It gets its connections from the HTTP server's port. */
  private readonly server: Server
  /** The connections that have not finished their handshake, by their addresses. */
  private readonly openings = new Map<string, Opening>()
  private readonly timer: NodeJS.Timeout
  private pair: KeyPair
  /** Why the files were unusable at the last checks, and at how many in a row. */
  private failure: { readonly text: string; times: number } | undefined
  private isRenewing = false

  /** @throws MemberlistError ERR_CONFIG */
  static async open(files: KeyPairFiles, log: TlsGate['log']): Promise<TlsGate> {
    return new TlsGate(files, await loadUsablePair(files), log)
  }

  private constructor(files: KeyPairFiles, pair: KeyPair, log: TlsGate['log']) {
    this.files = files
    this.pair = pair
    this.log = log
    const { cert, key } = pair
    this.server = createServer({ cert, key, ALPNProtocols: ['http/1.1', 'http/1.0'] })
    this.server.on('secureConnection', (secure) => {
      const opening = this.openings.get(addressesOf(secure))
      if (opening === undefined) secure.destroy()
      else opening.finish(secure)
    })
    this.server.on('tlsClientError', (_, secure) => secure.destroy())
    // We poll the contents, because a watcher misses Kubernetes's swap of a parent symlink.
    this.timer = setInterval(() => void this.renew(), renewalMs).unref()
  }

  /** Calls `opened` with the decrypted connection, or with the socket itself if it is plain. */
  accept(socket: Socket, timeoutMs: number, opened: (connection: Socket) => void): void {
    const addresses = addressesOf(socket)
    const drop = () => void socket.destroy()
    const timer = setTimeout(drop, timeoutMs)
    const forget = () => {
      clearTimeout(timer)
      if (this.openings.get(addresses)?.socket === socket) this.openings.delete(addresses)
    }
    const finish = (connection: Socket) => {
      forget()
      opened(connection)
    }
    this.openings.set(addresses, { socket, finish })
    socket.on('error', drop).once('end', drop).once('close', forget)
    socket.once('data', (chunk: Buffer) => {
      socket.off('end', drop).pause().unshift(chunk)
      if (chunk[0] === HANDSHAKE) this.server.emit('connection', socket)
      else finish(socket.resume())
    })
  }

  /** Uses renewed files for new connections. If they are unusable, the present certificate stays. */
  async renew(): Promise<void> {
    if (this.isRenewing) return
    this.isRenewing = true
    try {
      const pair = await loadUsablePair(this.files)
      this.failure = undefined
      if (pair.cert === this.pair.cert) return
      this.server.setSecureContext({ cert: pair.cert, key: pair.key })
      this.pair = pair
      const until = new Date(pair.expiresAt).toISOString()
      this.log.info(`The HTTP API uses the renewed certificate, which is valid until ${until}.`)
    } catch (error) {
      const text = reasonOf(error)
      if (this.failure?.text !== text) this.failure = { text, times: 0 }
      // A single failure is normal, because a renewal writes the two files one after the other.
      if (++this.failure.times === 2)
        this.log.warn(`${text} The HTTP API keeps its present certificate.`)
    } finally {
      this.isRenewing = false
    }
  }

  [Symbol.dispose](): void {
    clearInterval(this.timer)
    for (const { socket } of this.openings.values()) socket.destroy()
  }
}

/**
 * Reads the files, and checks that OpenSSL accepts them. It refuses a damaged chain, for example.
 * @throws MemberlistError ERR_CONFIG
 */
export async function loadUsablePair(files: KeyPairFiles): Promise<KeyPair> {
  const pair = await loadKeyPair(files)
  try {
    createSecureContext({ cert: pair.cert, key: pair.key })
    return pair
  } catch (error) {
    throw certificateError(files.certFile, `cannot be used: ${systemCode(error)}`)
  }
}

/** Identifies a connection. A TLS socket has no public reference to the socket below it. */
function addressesOf({ localAddress, remoteAddress, remotePort }: Socket): string {
  return `${localAddress} ${remoteAddress} ${remotePort}`
}
