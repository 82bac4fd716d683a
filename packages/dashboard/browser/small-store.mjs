// A program that embeds a store with room for only 64 KiB, and joins the given address.
import { openNativeStore } from '@hearsay/kv'
import { Memberlist } from '@hearsay/memberlist'

const store = await openNativeStore({ maxBytes: 65_536 })
const list = await Memberlist.create({ name: 'program', bind: { host: '127.0.0.1', port: 0 } })
await store.attach(list)
await list.join([process.argv[2]])
