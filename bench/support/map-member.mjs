// One of the processes of bench/map.mjs.
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { serve } from './child.mjs'

const [library, address] = process.argv.slice(2)
const load = (path) => import(pathToFileURL(`${library}/${path}`).href)
const { Memberlist } = await load('index.js')
const { openNativeStore } = await load('../../kv/dist/index.js')

const store = await openNativeStore()
const bind = { host: '127.0.0.1', port: 0 }
const list = await Memberlist.create({ bind, delegate: store.delegate })
await store.attach(list)
if (address !== undefined) await list.join([address])
const value = new Uint8Array(100)

serve(
  {
    /** So many at once. Returns the ms of each round. */
    async write({ prefix, count, atOnce, acks = 0 }) {
      const times = []
      for (let first = 0; first < count; first += atOnce) {
        const from = performance.now()
        const length = Math.min(atOnce, count - first)
        await Promise.all(
          Array.from({ length }, (_, index) =>
            store.put(`${prefix}${first + index}`, value, { acks }),
          ),
        )
        times.push(performance.now() - from)
      }
      return times
    },
    /** Resolves when all those keys are here. */
    async read({ prefix, count }) {
      for (let index = 0; index < count; index++) {
        while (store.get(`${prefix}${index}`) === undefined) await sleep(1)
      }
    },
  },
  `${bind.host}:${list.local.port}`,
)
