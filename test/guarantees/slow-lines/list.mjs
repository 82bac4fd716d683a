// A member of the library, without links.
import { randomBytes } from 'node:crypto'
import { Memberlist } from '@hearsay/memberlist'

const list = await Memberlist.create({ secretKey: process.env.HEARSAY_KEY, bind: { port: 7946 } })
list.on('message', () => process.send({ type: 'message' }))

export async function burst(host, length, bytes) {
  await list.join([host])
  const send = () => list.sendReliable({ host, port: 7946 }, randomBytes(bytes))
  await Promise.all(Array.from({ length }, send))
}
