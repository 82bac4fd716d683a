import type { Cluster } from 'hearsay'
import { PROCESSES } from './program.ts'
import type { Client, Message, News, Stored } from './runner.ts'

export const nameOf = (process: number): string => `p${process}`

/** Its process must be named by `nameOf`. */
export function hearsayClient(cluster: Cluster, time: Pick<Client, 'work' | 'nextTurn'>): Client {
  const map = cluster.map<Stored>('values')
  const patient = { timeoutMs: 60_000 }
  const everybody = Array.from({ length: PROCESSES }, (_, process) => nameOf(process))
  cluster.handle('sync', () => true)
  return {
    ...time,
    subscribe(name, listener, gap) {
      const topic = cluster.topic<Message>(name)
      const stops = [
        topic.subscribe(listener),
        topic.on('gap', ({ from }) => gap(everybody.indexOf(from))),
      ]
      return {
        ready: () => topic.ready(),
        loop: () => topic,
        end: () => Promise.resolve(stops.map((stop) => stop())),
      }
    },
    publish: async (name, message) => (await cluster.topic(name).publish(message)).receivers,
    request: (to, news) => cluster.ask(nameOf(to), 'news', news, patient),
    handle: (handler) => Promise.resolve(cluster.handle<News, void>('news', handler)),
    write: (key, value) => (value === undefined ? map.delete(key) : map.set(key, value)),
    read: (key) => map.get(key),
    // A request follows the earlier messages on the link, and then passes their queue.
    sync: () => Promise.all(everybody.map((name) => cluster.ask(name, 'sync', null, patient))),
  }
}
