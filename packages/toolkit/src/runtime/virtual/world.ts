import {
  defaultNetwork,
  type MachineWorld,
  type VirtualMachine,
  VirtualNetwork,
} from '@hearsay/virtual'
import { VirtualDns } from './dns.ts'
import { Scheduler } from './scheduler.ts'

/** What virtual runtimes share: time, the network with its machines, and DNS. */
export class VirtualWorld extends Scheduler implements MachineWorld {
  readonly seed: number
  readonly network: VirtualNetwork
  readonly machines = new Map<string, VirtualMachine>()
  readonly dns = new VirtualDns()

  constructor(seed: number) {
    super()
    this.seed = seed
    this.network = new VirtualNetwork(defaultNetwork, seed)
  }
}
