import { Socket } from 'node:net'
import { nodeThreads } from './builtins.ts'

/**
 * A timer in real time, for when the mock timers of `node:test` hide Node's timer functions. The
 * idle timeout of an unconnected socket measures the delay, and a port keeps the process alive.
 */
export class SocketTimer {
  private readonly socket = new Socket()
  private readonly port = new (nodeThreads().MessageChannel)().port1

  constructor(task: () => void, delayMs: number, repeats = false) {
    // A timeout of 0 would never fire.
    const start = (): unknown => this.socket.setTimeout(Math.max(1, delayMs))
    this.socket.on('timeout', () => {
      if (repeats) start()
      else this.close()
      task()
    })
    start()
    this.ref()
  }

  ref(): this {
    this.port.ref()
    return this
  }

  unref(): this {
    this.port.unref()
    return this
  }

  close(): void {
    this.socket.setTimeout(0)
    this.port.close()
  }
}
