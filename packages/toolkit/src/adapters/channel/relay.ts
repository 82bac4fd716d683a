import { joinCluster } from '../../join-cluster.ts'
import { Channel } from './channel.ts'

/** @returns what tells all processes something, this one too */
export function relay<Message extends object>(
  name: string,
  hear: (message: Message) => void,
): (message: Message) => Promise<void> {
  const opened = joinCluster().then((cluster) => {
    const channel = new Channel<Message>(cluster, name)
    channel.hear(hear)
    return channel
  })
  return async (message) => {
    const channel = await opened
    channel.send(message, { self: true })
  }
}
