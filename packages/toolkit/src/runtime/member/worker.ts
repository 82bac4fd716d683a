import { parentPort, workerData } from 'node:worker_threads'
import { MemberHost } from './host.ts'
import type { SharedCounters, ToMember } from './messages.ts'

// The entry point of the worker thread that runs the gossip member, so that it answers its peers
// while the application is busy.

const port = parentPort
if (port !== null) {
  const { hasLeft, notices } = workerData as SharedCounters
  const host = new MemberHost((message) => {
    if (message.type === 'left') {
      // The main thread may be blocked in `Atomics.wait` until this flag is set, just before the
      // process exits.
      Atomics.store(hasLeft, 0, 1)
      Atomics.notify(hasLeft, 0)
    }
    port.postMessage(message)
    if (message.type === 'notice') Atomics.add(notices, 0, 1)
  }, true)
  port.on('message', (message: ToMember) => {
    void host.receive(message)
  })
}
