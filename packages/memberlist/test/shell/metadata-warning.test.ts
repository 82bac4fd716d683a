import { expect, it, onTestFinished } from 'vitest'
import { VirtualCluster } from './virtual-cluster.ts'

const meta = Buffer.from('{"role":"db"}')
const serf = { delegateProtocolMin: 2, delegateProtocolMax: 5, delegateProtocolVersion: 5 }

it.each([
  ['warns once if its peers have no such record', { meta }, 1, 1],
  ['does not warn if the application sets no metadata', {}, 1, 0],
  ['does not warn before it has appended the record', { meta }, 0, 0],
  ['does not warn if all its peers have such a record too', { meta }, 3, 0],
  ['does not warn if its peers run Serf', { meta, ...serf }, 1, 0],
])(
  'a member that appends a capability record to its metadata %s',
  { tags: 'slow' },
  async (_when, options, withRecord, expected) => {
    const cluster = new VirtualCluster()
    onTestFinished(() => cluster[Symbol.asyncDispose]())
    const lists = []
    for (const name of 'abc') lists.push(await cluster.start(name, options))
    for (const list of lists.slice(0, withRecord)) list.announce({ map: true })
    const codes = []
    lists[0].on('warning', ({ code }) => codes.push(code))
    for (const list of lists.slice(1)) await cluster.join(list, lists[0])
    await cluster.elapse(5_000)
    expect(codes).toEqual(Array(expected).fill('metadata-record'))
  },
)
