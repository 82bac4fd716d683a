// The virtual network, for our own packages: `hearsay/testing` runs the toolkit on it.

export { defaultNetwork } from './virtual/conditions.ts'
export { EventQueue } from './virtual/event-queue.ts'
export { Generator } from './virtual/generator.ts'
export type { LinkFault } from './virtual/link-fault.ts'
export { type MachineWorld, VirtualMachine } from './virtual/machine.ts'
export { VirtualNetwork } from './virtual/network.ts'
export type { VirtualSocket } from './virtual/socket.ts'
export { type ClockError, VirtualThread } from './virtual/thread.ts'
export { VirtualLinkSockets } from './world/link-sockets.ts'
