import mqemitter from 'mqemitter'
import { joinCluster } from '../join-cluster.ts'
import { Channel } from './channel/channel.ts'
import { withBuffers } from './channel/with-buffers.ts'

type Message = mqemitter.Message

/**
 * An emitter of mqemitter that reaches all processes. With it the clients of several aedes brokers hear
 * each other.
 *
 * ```ts
 * const broker = await Aedes.createBroker({ mq: hearsayEmitter() })
 * ```
 */
export function hearsayEmitter(
  options?: Parameters<typeof mqemitter>[0],
): mqemitter.MQEmitter & { readonly closed: boolean } {
  const emitter = mqemitter(options) as ReturnType<typeof hearsayEmitter>
  const emit = emitter.emit.bind(emitter)
  const close = emitter.close.bind(emitter)
  const opened = joinCluster().then((cluster) => {
    const channel = new Channel<Message>(cluster, 'mqemitter')
    const stop = channel.hear((message) => emit(withBuffers(message)))
    return { channel, stop }
  })
  return Object.assign(emitter, {
    emit(message: Message, callback?: (error?: Error) => void) {
      const copy = { ...message }
      if (!emitter.closed) void opened.then(({ channel }) => channel.send(copy))
      return emit(message, callback)
    },
    close(callback: () => void) {
      void opened.then(({ stop }) => stop())
      return close(callback)
    },
  })
}
