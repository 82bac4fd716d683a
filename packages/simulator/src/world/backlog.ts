import { SocketBuffer } from './socket-buffer.ts'
import type { TimerEvent } from './world-event.ts'

/** The work that piles up while a process is paused. */
export class PausedWork {
  /** The packets, streams and callbacks that wait for the paused process. */
  readonly arrived: SocketBuffer = new SocketBuffer()
  /** The timers that expired during the pause and have not fired yet. */
  readonly timers: TimerEvent[] = []
  /**
   * The sends that wait for the end of a pause that stops only network traffic. There are few,
   * because such a pause holds back probes, gossip and incoming messages. Only timeout handlers
   * still send.
   */
  readonly sends: (() => void)[] = []
}
