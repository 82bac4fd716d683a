import { SocketBuffer } from './socket-buffer.ts'
import type { TimerEvent } from './world-event.ts'

/** What waits while a process stands still. */
export class PausedWork {
  /** What others sent to it. */
  readonly arrived: SocketBuffer = new SocketBuffer()
  /** The timers that are late. */
  readonly timers: TimerEvent[] = []
  /** What it could not send. Only time-outs send while a process stands still, so this is little. */
  readonly sends: (() => void)[] = []
}
