import { EventEmitter, on } from 'node:events'
import type { Client, Stored } from './runner.ts'

/** The part of ioredis that is used. */
export interface Redis extends EventEmitter {
  subscribe(channel: string): Promise<unknown>
  unsubscribe(channel: string): Promise<unknown>
  publish(channel: string, text: string): Promise<number>
  set(key: string, text: string): Promise<unknown>
  get(key: string): Promise<string | null>
  del(key: string): Promise<unknown>
  ping(): Promise<unknown>
}

/** A request is a message on a channel of its recipient. */
export function redisClient(
  connect: () => Redis,
  self: number,
  time: Pick<Client, 'work' | 'nextTurn'>,
): Client {
  const [reader, writer] = [connect(), connect()]
  const channels = new EventEmitter().setMaxListeners(0)
  reader.on('message', (channel: string, text: string) => channels.emit(channel, JSON.parse(text)))
  return {
    ...time,
    subscribe(topic, listener) {
      channels.on(topic, listener)
      const subscribing = reader.subscribe(topic)
      return {
        ready: () => subscribing,
        loop: () => on(channels, topic),
        end: () => {
          channels.off(topic, listener)
          return reader.unsubscribe(topic)
        },
      }
    },
    publish: (topic, message) => writer.publish(topic, JSON.stringify(message)),
    request: (to, news) => writer.publish(`requests ${to}`, JSON.stringify(news)),
    handle(handler) {
      channels.removeAllListeners(`requests ${self}`).on(`requests ${self}`, handler)
      return reader.subscribe(`requests ${self}`)
    },
    write: (key, value) =>
      value === undefined ? writer.del(key) : writer.set(key, JSON.stringify(value)),
    read: async (key) =>
      (JSON.parse((await writer.get(key)) ?? 'null') as Stored | null) ?? undefined,
    sync: () => Promise.all([reader.ping(), writer.ping()]),
  }
}
