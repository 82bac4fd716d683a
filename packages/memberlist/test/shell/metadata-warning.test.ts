import { expect, it, onTestFinished } from 'vitest'
import { VirtualCluster } from './virtual-cluster.ts'

const meta = Buffer.from('{"role":"db"}')
const serf = { delegateProtocolMin: 2, delegateProtocolMax: 5, delegateProtocolVersion: 5 }

it.each([
  ['once if peers lack the record', { meta }, 1, 1],
  ['never without metadata', {}, 1, 0],
  ['never without the record', { meta }, 0, 0],
  ['never among members that all have links', { meta }, 3, 0],
  ['never if the peers run Serf', { meta, ...serf }, 1, 0],
])(
  'the warning that the metadata includes a record advertising the link port is emitted %s',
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
