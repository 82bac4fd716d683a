// A chat without a server: what one writes, all read, and all see who comes and goes.
//
//   node examples/chat.mjs ann                      begins one, and says its address
//   node examples/chat.mjs bob 127.0.0.1:40123      joins it
//
// Ctrl-D or Ctrl-C leaves. With an address of this machine as HOST, others on the network can join.
import { randomUUID } from 'node:crypto'
import { createInterface } from 'node:readline'
import { Memberlist } from '@hearsay/memberlist'

if (process.argv.includes('--help') || process.argv.includes('-h')) {
  console.log('usage: node examples/chat.mjs [NAME] [HOST:PORT]\nA chat without a server.')
  process.exit()
}

function quit(error) {
  console.error(error.message)
  process.exit(1)
}

const [name = `guest-${process.pid}`, ...addresses] = process.argv.slice(2)
const host = process.env.HOST ?? '127.0.0.1'
const list = await Memberlist.create({ name, bind: { host, port: 0 } }).catch(quit)
console.log(`* ${name} is at ${list.bound.host}:${list.bound.port}`)

list.on('join', ({ member }) => console.log(`* ${member.name} came`))
list.on('leave', ({ member }) => {
  if (!member.local) console.log(`* ${member.name} left`)
})
list.on('fail', ({ member }) => console.log(`* ${member.name} is gone without a word`))
list.on('message', ({ bytes }) => hear(bytes))

/** Ids of lines that were heard, the latest thousand. */
const heard = new Set()

// Copies of a broadcast go to members drawn at random, and may come twice. Whoever hears a line for
// the first time passes it on, and so everybody hears it.
function hear(bytes) {
  const { id, from, text } = JSON.parse(bytes.toString())
  if (heard.has(id)) return
  heard.add(id)
  if (heard.size > 1_000) heard.delete(heard.values().next().value)
  if (from !== name) console.log(`${from}: ${text}`)
  list.broadcast(bytes)
}

if (addresses.length > 0) await list.join(addresses).catch(quit)

const lines = createInterface({ input: process.stdin })
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => lines.close())
for await (const text of lines) {
  const bytes = Buffer.from(JSON.stringify({ id: randomUUID(), from: name, text }))
  // A broadcast must fit into one packet, and a character can take several bytes.
  const excess = bytes.length - list.packetBudget
  if (excess > 0) console.log(`* not sent: that line is ${excess} bytes too long`)
  else hear(bytes)
}
await list.close()
