import { Memberlist } from '@hearsay/memberlist'
import { dskitSettings, openTcpTransport } from '@hearsay/memberlist/transport'
import { quit, readArguments } from '../command-line.ts'
import { joinAsGuest, onNewMessage } from '../guest.ts'
import { tlsFiles } from '../tls-files.ts'
import { ringsIn } from './ring.ts'

const usage = `usage: npm run example dskit-ring -- --peer HOST:7946 [--bind IP] [--label L] [--tls FOLDER]
Joins a cluster built on Grafana's dskit, lists its hash rings, and leaves.`
const given = readArguments(usage, {
  peer: { type: 'string' },
  bind: { type: 'string' },
  label: { type: 'string', default: '' },
  tls: { type: 'string' },
})
if (given.peer === undefined) {
  console.error('Give the address of a member: npm run example dskit-ring -- --peer HOST:7946')
  process.exit(2)
}

let state: Uint8Array = new Uint8Array()
const guest = await joinAsGuest(given.peer, given.bind, async (host) => {
  const list = await Memberlist.create({
    ...dskitSettings,
    label: given.label,
    transport: await openTcpTransport({ host, port: 0, tls: tlsFiles(given.tls) }),
    // This read-only member sends no state. It sets no metadata, which dskit would read as a zone.
    delegate: {
      mergeRemoteState: (received) => {
        state = received
      },
    },
  })
  // The other members rely on us to relay the changes that they gossip to us.
  onNewMessage(list, (bytes) => {
    if (bytes.length <= list.packetBudget) list.broadcast(bytes)
  })
  return list
}).catch(quit)
try {
  for (const { key, instances } of ringsIn(Buffer.from(state))) {
    console.log(JSON.stringify(key))
    console.table(instances)
  }
} finally {
  await guest[Symbol.asyncDispose]()
}
