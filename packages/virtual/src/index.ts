// Virtual time and network, used for example by the simulator, `hearsay/testing` and this
// repository's tests.

export * from './conditions.ts'
export * from './delay.ts'
export * from './event-queue.ts'
export * from './exchange.ts'
export * from './flow.ts'
export * from './generator.ts'
export * from './host.ts'
export * from './line.ts'
export * from './link-fault.ts'
export * from './machine.ts'
export * from './network.ts'
export * from './socket.ts'
export * from './thread.ts'
export * from './virtual-time.ts'
