// A key/value store in which every member has every key:
//
//   npm run example key-value
//   npm run example key-value -- --members 127.0.0.1:7946 --port 4002
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { parseArgs } from 'node:util'
import { Memberlist, MemberlistError } from '@hearsay/memberlist'
import { Store } from './store.ts'

const { values: given } = parseArgs({
  options: {
    members: { type: 'string', default: '' },
    port: { type: 'string', default: '4001' },
  },
})

const store = new Store()
const list = await Memberlist.create({
  bind: { host: '127.0.0.1' },
  delegate: store.delegate,
})
store.attach(list)
list.on('join', ({ member }) => console.log(`${member.name} joined`))
list.on('leave', ({ member }) => console.log(`${member.name} left`))
list.on('fail', ({ member }) => console.log(`${member.name} failed`))

const members = given.members.split(',').filter((address) => address !== '')
// If nobody answers yet, the member keeps trying in the background.
if (members.length > 0)
  await list.join(members).catch((error: Error) => console.warn(error.message))

const server = createServer((request, response) => {
  try {
    const { pathname, searchParams } = new URL(request.url ?? '/', 'http://localhost')
    const key = searchParams.get('key') ?? ''
    if (pathname === '/add') store.write('add', key, searchParams.get('val') ?? '')
    else if (pathname === '/del') store.write('del', key)
    else if (pathname !== '/get') response.statusCode = 404
    response.setHeader('content-type', 'text/plain; charset=utf-8')
    response.end(pathname === '/get' ? store.get(key) : '')
  } catch (error) {
    const isTooLarge = error instanceof MemberlistError && error.code === 'ERR_TOO_LARGE'
    if (isTooLarge) response.writeHead(413).end('Key and value must fit into one packet.\n')
    else response.writeHead(400).end()
  }
})
server.listen(Number(given.port), '127.0.0.1', () => {
  const { port } = server.address() as AddressInfo
  console.log(`gossip 127.0.0.1:${list.bound.port}`)
  console.log(`http 127.0.0.1:${port}`)
})

for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, async () => {
    server.close()
    server.closeAllConnections()
    // Sends the last changes, and says goodbye.
    await list[Symbol.asyncDispose]()
  })
}
