import { SocketBuffer } from './socket-buffer.ts'
import type { TimerEvent } from './world-event.ts'

/** The work that piles up while a process is paused. */
export class PausedWork {
  /** The packets, streams and callbacks that wait for the paused process. */
  readonly arrived: SocketBuffer = new SocketBuffer()
  /** The timers that expired during the pause and have not fired yet. */
  readonly timers: TimerEvent[] = []
  /**
   * The sends that wait for the end of the pause. There are few, because during a pause only
   * timeout handlers send anything.
   */
  readonly sends: (() => void)[] = []
}
