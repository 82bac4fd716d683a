import type { SyncAdapter, SyncMessage } from 'crossws/sync'
import type { Stop } from '../common/emitter.ts'
import { joinCluster } from '../join-cluster.ts'
import { Channel } from './channel/channel.ts'

interface Said {
  /** The instance that does not want it back. */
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
  let stop: Stop | undefined
  return {
    async subscribe(deliver) {
      stop = (await openChannel()).hear(({ by, message }) => {
        if (by !== id) deliver(message)
      })
    },
    async publish(message) {
      const channel = await openChannel()
      channel.send({ by: id, message }, { self: true })
    },
    close: () => stop?.(),
  }
}

async function openChannel(): Promise<Channel<Said>> {
  return new Channel(await joinCluster(), 'crossws')
}
