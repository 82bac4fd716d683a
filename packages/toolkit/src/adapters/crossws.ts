import type { SyncAdapter, SyncMessage } from 'crossws/sync'
import { Relay } from './channel/relay.ts'
import { checkHost } from './support/check-host.ts'

checkHost('crossws')

interface Envelope {
  /** The id of the sending instance, which ignores its own messages. */
  readonly by: string
  readonly message: SyncMessage
}

/**
 * Lets `peer.publish` reach the WebSocket clients of all servers.
 *
 * ```ts
 * const ws = crossws({ hooks, sync: hearsaySync })
 * ```
 */
export const hearsaySync: SyncAdapter = ({ id }) => {
  let deliver: ((message: SyncMessage) => void) | undefined
  const relay = new Relay<Envelope>('crossws', {
    receive: ({ by, message }) => {
      if (by !== id) deliver?.(message)
    },
  })
  return {
    async subscribe(listener) {
      deliver = listener
      await relay.ready()
    },
    publish: (message) => relay.publish({ by: id, message }),
    close: () => relay.close(),
  }
}
