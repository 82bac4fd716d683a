import { lan } from '@hearsay/memberlist'
import { onTestFinished } from 'vitest'
import { VirtualCluster } from '../../../memberlist/test/shell/virtual-cluster.ts'

/**
 * Attached stores in virtual time, with the default settings. Host n has the address 10.0.0.n. A
 * message between stores takes 100 ms, and is lost if its sender or receiver is in `cut`.
 */
export function virtualHosts() {
  const cluster = new VirtualCluster()
  const running = new Map()
  const cut = new Set()
  onTestFinished(async () => {
    await cluster.finish(Promise.all(Array.from(running.values(), ({ store }) => store.close())))
    await cluster.elapse(200)
    await cluster[Symbol.asyncDispose]()
  })

  async function start(number, opening, { isAgent = false, ...options } = {}) {
    const [name, store, answers] = [`host${number}`, await opening, new Map()]
    const at = { host: `10.0.0.${number}`, port: 7946 }
    const list = await cluster.start(name, { ...lan(), ...options, at, delegate: store.delegate })
    list.announce({ links: { port: 8946, lowest: 1, highest: 1, isStuck: false } })
    await store.attach(list, {
      ...(isAgent && { isAgent }),
      answer: (request, answer) => answers.set(request, answer),
      ask: async (to, request, content) => {
        await new Promise((resolve) => setTimeout(resolve, 100))
        if (cut.has(to) || cut.has(name)) return undefined
        return running.get(to)?.answers.get(request)?.(content, name)
      },
    })
    const join = (seed) => cluster.finish(list.join([`10.0.0.${seed}`]))
    const stop = () => cluster.finish(store.close().then(() => list[Symbol.asyncDispose]()))
    running.set(name, { store, answers })
    const report = () => JSON.parse(answers.get('hearsay:sees')().data)[0]
    return { list, store, join, stop, report }
  }

  return { cluster, cut, start }
}
