import mqemitter from 'mqemitter'
import { HearsayError } from '../common/errors.ts'
import type { ClusterNode } from '../node/node.ts'
import { Relay } from './channel/relay.ts'
import { BrokerClients, Brokers } from './mqemitter/clients.ts'
import { internalsOf } from './support/internals.ts'

type Message = mqemitter.Message

/**
 * Creates an mqemitter that reaches all processes, so that the clients of several aedes brokers
 * receive each other's messages.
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
  const on = emitter.on.bind(emitter)
  const close = emitter.close.bind(emitter)
  const clients = new BrokerClients(emit)
  let node: ClusterNode | undefined
  const relay = new Relay<Message>('mqemitter', {
    self: false,
    joined: (cluster) => {
      node = internalsOf(cluster).node
      node.use(Brokers).all.add(clients)
      if (node.isClosed) clients.disconnect()
    },
    receive: (message) => emit(message),
  })
  return Object.assign(emitter, {
    emit(message: Message, callback?: (error?: Error) => void) {
      clients.notice(message)
      if (callback === undefined) {
        relay.send({ ...message })
        return emit(message)
      }
      const sent = relay.sendAndWait({ ...message })
      const lost = node?.isClosed === true ? hasLeft() : undefined
      // Delay the callback until the message is sent. aedes reads a client's next packet only after
      // the callback, so this applies back-pressure to a fast client.
      return emit(message, (error) => void sent.then(() => callback(error ?? lost)))
    },
    on(...[topic, listener, callback]: Parameters<typeof on>) {
      return on(topic, listener, callback && (() => void relay.ready().then(callback)))
    },
    close(callback: () => void) {
      relay.close()
      node?.use(Brokers).all.delete(clients)
      return close(callback)
    },
  })
}

function hasLeft(): HearsayError {
  const text = 'This process has left the cluster, so the message reached no other process.'
  return new HearsayError('ERR_CLOSED', text)
}
