import type { VirtualNetwork } from './network.ts'

/** A process on the virtual network. */
export interface Host {
  /** Its place in the network: what faults and delays go by. */
  readonly index: number
  /** Runs it now, or when the process no longer stands still; never once it has ended. */
  whenAwake(run: () => void): void
}

/** What streams need of the world that they are in: its time and its network. */
export interface NetworkWorld {
  readonly now: number
  readonly network: VirtualNetwork
  after(delayMs: number, run: () => void): void
  /** Counts what is written to a socket. */
  streamBytes?(from: Pick<Host, 'index'>, to: Pick<Host, 'index'>, bytes: number): void
}
