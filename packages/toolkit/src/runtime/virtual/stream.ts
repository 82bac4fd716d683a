import { MemberlistError } from '@hearsay/memberlist'
import type { Endpoint, StreamConnection } from '@hearsay/memberlist/transport'
import type { VirtualSocket } from '@hearsay/virtual'
import type { CancelTimer, Clock } from '../runtime.ts'

/** A gossip stream on a virtual socket. */
export class VirtualStream implements StreamConnection {
  readonly remote: Endpoint
  private readonly socket: VirtualSocket
  private readonly clock: Clock
  private readonly chunks: Uint8Array[] = []
  private failure: MemberlistError | undefined
  private wakeReader: (() => void) | undefined
  private cancelDeadline: CancelTimer | undefined

  constructor(socket: VirtualSocket, remote: Endpoint, clock: Clock) {
    this.socket = socket
    this.remote = remote
    this.clock = clock
    socket.start({
      received: (bytes) => {
        this.chunks.push(bytes)
        this.wakeReader?.()
      },
      drained: () => undefined,
      closed: () => this.wakeReader?.(),
    })
  }

  async read(): Promise<Uint8Array | undefined> {
    if (this.chunks.length === 0 && this.socket.isOpen) {
      await new Promise<void>((resolve) => {
        this.wakeReader = resolve
      })
    }
    if (this.failure !== undefined) throw this.failure
    return this.chunks.shift()
  }

  write(bytes: Uint8Array): Promise<void> {
    this.socket.write(bytes)
    return this.failure === undefined ? Promise.resolve() : Promise.reject(this.failure)
  }

  deadline(timeoutMs: number): void {
    this.cancelDeadline?.()
    this.cancelDeadline = this.clock.after(timeoutMs, () => this.fail('ERR_TIMEOUT', 'too slow'))
  }

  close(): Promise<void> {
    this.cancelDeadline?.()
    this.socket.close()
    this.wakeReader?.()
    return Promise.resolve()
  }

  destroy(): void {
    this.fail('ERR_ABORTED', 'closed')
  }

  private fail(code: 'ERR_TIMEOUT' | 'ERR_ABORTED', how: string): void {
    const text = `The stream with ${this.remote.host} was ${how}.`
    this.failure ??= new MemberlistError(code, text, { data: { ...this.remote } })
    void this.close()
  }
}
