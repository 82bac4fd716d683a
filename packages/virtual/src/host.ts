import type { VirtualNetwork } from './network.ts'

/** A process on the virtual network. */
export interface Host {
  /** The host's number in the network, by which faults and delays refer to it. */
  readonly index: number
  /**
   * Runs the callback now or, if the process is paused, when it resumes. The callback never runs
   * after the process has exited.
   */
  whenAwake(run: () => void): void
}

/** The virtual time and network that streams and sockets run on. */
export interface NetworkWorld {
  readonly now: number
  readonly network: VirtualNetwork
  after(delayMs: number, run: () => void): void
  /** Called with the size of each write to a socket, for statistics. */
  streamBytes?(from: Pick<Host, 'index'>, to: Pick<Host, 'index'>, bytes: number): void
}
