// curl sends the non-ASCII text of a query as it was typed, and Go's server accepts that. Node's
// parser refuses it, and no option changes that. So when the parser refuses such a URL, we
// percent-encode its non-ASCII bytes, and give the request to a new, equally strict parser. Other
// requests never come here, so they cost nothing extra.
import { isUtf8 } from 'node:buffer'
import { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { httpLimits } from '../../../contract/limits.ts'

interface ParseError extends Error {
  readonly code?: string
  /** The last chunk that was read from the socket. */
  readonly rawPacket?: Buffer
  /** The offset in that chunk at which the parser failed. */
  readonly bytesParsed?: number
}

/**
 * Matches the start of a request line, up to the first non-ASCII byte of its URL.
 *
 * The input is a chunk from the socket, so it may begin in the middle of a method, or with the end
 * of the previous body. We still cannot match the wrong method: no other HTTP method ends with one
 * of these five, and none of the five ends with another method.
 */
const beforeNonAscii = /^(?:GET|HEAD|PUT|POST|DELETE) [!-~]+(?=[\x80-\xff])/

/**
 * Wraps a socket for Node's HTTP server, and percent-encodes the non-ASCII characters in the
 * request line. The connection serves only one request.
 */
export class EncodedConnection extends Duplex {
  private readonly socket: Socket
  /**
   * The buffered part of the request line, which the parser has not received yet. It is undefined
   * once the whole line has been passed on.
   */
  private line: Buffer | undefined = Buffer.alloc(0)

  /**
   * Takes over a socket whose parser failed at a non-ASCII byte in a URL. Returns undefined for any
   * other error, and if the request did not begin at the start of the failed chunk.
   */
  static takeOver(socket: Duplex, error: ParseError): EncodedConnection | undefined {
    const { code, rawPacket } = error
    if (code !== 'HPE_INVALID_URL' || rawPacket === undefined) return undefined
    if (!(socket instanceof Socket) || !socket.writable) return undefined
    const start = beforeNonAscii.exec(rawPacket.toString('latin1'))?.[0]
    if (start === undefined || error.bytesParsed !== start.length) return undefined
    const connection = new EncodedConnection(socket)
    // Give the new parser the start of the request line immediately, so that its header timeout
    // starts to run.
    connection.push(start, 'latin1')
    connection.receive(rawPacket.subarray(start.length))
    return connection
  }

  private constructor(socket: Socket) {
    super()
    this.socket = socket
    socket.removeAllListeners('data').on('data', this.receive)
    socket.once('end', () => this.push(null)).once('close', () => this.destroy())
  }

  get remoteAddress(): string | undefined {
    return this.socket.remoteAddress
  }

  get encrypted(): boolean {
    return 'encrypted' in this.socket
  }

  override _read(): void {
    this.socket.resume()
  }

  override _write(chunk: Buffer, _: string, done: (error?: Error | null) => void): void {
    this.socket.write(chunk, done)
  }

  override _final(): void {
    this.socket.end(() => this.destroy())
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.socket.destroy()
    done(error)
  }

  private readonly receive = (chunk: Buffer): void => {
    const bytes = this.line === undefined ? chunk : this.completeLine(this.line, chunk)
    if (bytes !== undefined && !this.push(bytes)) this.socket.pause()
  }

  /** Returns the encoded line with the bytes after it, or undefined while the line is incomplete. */
  private completeLine(earlier: Buffer, chunk: Buffer): Buffer | undefined {
    this.line = Buffer.concat([earlier, chunk])
    const bytes = this.line
    const end = bytes.indexOf('\n', earlier.length)
    if (end === -1 && bytes.length <= httpLimits.headerBytes) return undefined
    this.line = undefined
    const line = end === -1 ? bytes : bytes.subarray(0, end)
    // Pass invalid UTF-8 on unchanged, so that the parser refuses it. If we encoded it, decoding
    // the query would turn those bytes into U+FFFD.
    if (!isUtf8(line)) return bytes
    const encoded = line.toString('utf8').replace(/[\u0080-\uffff]+/g, encodeURIComponent)
    return Buffer.concat([Buffer.from(encoded, 'latin1'), bytes.subarray(line.length)])
  }
}
