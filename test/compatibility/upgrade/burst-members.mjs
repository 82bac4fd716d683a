// Members of the library whose entry point is given as the argument.
import { pathToFileURL } from 'node:url'

const library = pathToFileURL(process.argv[2])
const { Memberlist } = await import(library.href)
const start = (name, port) => Memberlist.create({ name, bind: { host: '127.0.0.1', port } })
const numbers = []

export async function receive() {
  const list = await start('receiver', 7946)
  list.on('message', ({ bytes }) => numbers.push(Buffer.from(bytes).readUInt32BE()))
}

export const received = () => [...numbers].sort((one, other) => one - other)

/** Sends the numbers below `count` at once, from so many members. */
export async function send(members, count) {
  const lists = await Promise.all(
    Array.from({ length: members }, (_, n) => start(`sender-${n}`, 0)),
  )
  for (const list of lists) await list.join(['127.0.0.1:7946'])
  const calls = Array.from({ length: count }, (_, number) => {
    const bytes = Buffer.alloc(20_000)
    bytes.writeUInt32BE(number)
    return lists[number % members].sendReliable('receiver', bytes)
  })
  await Promise.all(calls)
}
