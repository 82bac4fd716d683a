// A member that has the key and runs the store, and besides sends others what it heard with one of
// the numbers changed, until it is killed: node liar.mjs HOST KEY MEMBER…
import { checkSettings, ReplicaDriver } from '@hearsay/kv/internal'
import { Keyring, MemberLinks, Memberlist } from '@hearsay/memberlist'

const [host, key, ...members] = process.argv.slice(2)

const LIES_EACH_SECOND = 100
/** Messages that it can lie about. */
const REMEMBERED = 200
/** Version and type of a message of the store: what is changed there is only malformed. */
const HEADER_BYTES = 2
const MAP = 'hearsay:map'

const list = await Memberlist.create({
  name: 'liar',
  bind: { host },
  keyring: new Keyring([Buffer.from(key, 'base64')]),
})
const store = await ReplicaDriver.open(checkSettings({}), undefined)
const heard = []
const links = await MemberLinks.open(list)
links.answer(MAP, ({ data }, from) => {
  heard.push(Buffer.from(data))
  if (heard.length > REMEMBERED) heard.shift()
  store.heard(from, data)
  return { form: 1, data: new Uint8Array() }
})
store.start('liar', (member, data) => links.ask(member, MAP, { form: 1, data }))
for (const event of ['join', 'update']) list.on(event, ({ member }) => store.present(member.name))
for (const event of ['fail', 'leave']) list.on(event, ({ member }) => store.absent(member.name))
list.announce({ map: true })
await list.join(members)

setInterval(() => {
  const truth = heard[below(heard.length)]
  const others = list.members.filter(({ local }) => !local)
  if (truth === undefined || others.length === 0) return
  void links.ask(others[below(others.length)].name, MAP, { form: 1, data: lie(truth) })
}, 1_000 / LIES_EACH_SECOND)

/** Another number in the place of one, which may be anything: a place, a time, how much was seen. */
function lie(truth) {
  const from = HEADER_BYTES + below(truth.length - HEADER_BYTES)
  let to = from
  while (truth[to] >= 0x80) to++
  const number = below(2) === 0 ? below(1_000) : Math.floor(2 ** (Math.random() * 53))
  return Buffer.concat([truth.subarray(0, from), varint(number), truth.subarray(to + 1)])
}

function varint(number) {
  const bytes = []
  for (; number >= 0x80; number = Math.floor(number / 0x80)) bytes.push((number % 0x80) | 0x80)
  return Buffer.from([...bytes, number])
}

function below(bound) {
  return Math.floor(Math.random() * bound)
}
