import {
  defaultNetwork,
  type MachineWorld,
  type VirtualMachine,
  VirtualNetwork,
} from '@hearsay/virtual'
import { VirtualDns } from './dns.ts'
import { Scheduler } from './scheduler.ts'

/**
 * The environment that all virtual runtimes share: time, the network with its machines, and DNS.
 */
export class VirtualWorld extends Scheduler implements MachineWorld {
  readonly seed: number
  readonly network: VirtualNetwork
  readonly machines = new Map<string, VirtualMachine>()
  readonly dns = new VirtualDns()

  constructor(seed: number, latencyMs = 0) {
    super(latencyMs)
    this.seed = seed
    const delayMs = [latencyMs + 0.25, latencyMs + 0.75] as const
    this.network = new VirtualNetwork({ ...defaultNetwork, delayMs }, seed)
  }

  /** Called for every write to a socket, so that `settle` waits for the data to arrive. */
  streamBytes(): void {
    this.expectArrival(1)
  }

  /**
   * Simulates a one-way trip to or from a server outside the cluster. With an infinite delay, it
   * never resolves.
   */
  trip(delayMs = 0): Promise<void> {
    this.expectArrival(1)
    return new Promise((resolve) => {
      if (Number.isFinite(delayMs)) this.after(this.latencyMs + 0.5 + delayMs, resolve)
    })
  }
}
