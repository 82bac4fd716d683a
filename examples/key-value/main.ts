import { createServer, STATUS_CODES } from 'node:http'
import { Memberlist, MemberlistError } from '@hearsay/memberlist'
import { listen, readArguments } from '../command-line.ts'
import { Store } from './store.ts'

const usage = `usage: npm run example key-value -- [--members HOST:PORT,...] [--port 4001]
A key/value store in which every member has every key.

  --members  the gossip address of other members
  --port     the HTTP port for /add?key=K&val=V, /get?key=K and /del?key=K`
const given = readArguments(usage, {
  members: { type: 'string', default: '' },
  port: { type: 'string', default: '4001' },
})

const store = new Store()

function answer(target: string): [status: number, text: string] {
  try {
    const { pathname, searchParams } = new URL(target, 'http://localhost')
    const key = searchParams.get('key') ?? ''
    if (pathname === '/get') return [200, store.get(key)]
    if (pathname === '/add') store.write('add', key, searchParams.get('val') ?? '')
    else if (pathname === '/del') store.write('del', key)
    else return [404, 'There are only /add, /get and /del.\n']
    return [200, '']
  } catch (error) {
    const isTooLarge = error instanceof MemberlistError && error.code === 'ERR_TOO_LARGE'
    return isTooLarge ? [413, 'Key and value must fit into one packet.\n'] : [400, 'Bad URL.\n']
  }
}

const plainText = 'text/plain; charset=utf-8'
const server = createServer((request, response) => {
  const [status, text] = answer(request.url ?? '/')
  response.writeHead(status, { 'content-type': plainText }).end(text)
})
// curl sends /add?key=城市 as it is. Go accepts that, but Node's parser takes only ASCII in a URL.
server.on('clientError', (error: Error & { code?: string; rawPacket?: Buffer }, socket) => {
  const target = /^\w+ ([^ ]+) HTTP\//.exec(String(error.rawPacket))?.[1]
  const isUnencoded = error.code === 'HPE_INVALID_URL' && target !== undefined
  const [status, text] = isUnencoded ? answer(target) : [400, 'Bad request.\n']
  const head = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\ncontent-type: ${plainText}`
  socket.end(`${head}\r\nconnection: close\r\n\r\n${text}`, () => socket.destroy())
})
const port = await listen(server, given.port, '--port')

const list = await Memberlist.create({
  bind: { host: '127.0.0.1' },
  delegate: store.delegate,
})
store.attach(list)
list.on('join', ({ member }) => console.log(`${member.name} joined`))
list.on('leave', ({ member }) => console.log(`${member.name} left`))
list.on('fail', ({ member }) => console.log(`${member.name} failed`))

const members = given.members.split(',').filter((address) => address !== '')
// If no address answers yet, the member keeps trying in the background.
if (members.length > 0)
  await list.join(members).catch((error: Error) => console.warn(error.message))

console.log(`gossip 127.0.0.1:${list.bound.port}`)
console.log(`http 127.0.0.1:${port}`)

for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, async () => {
    server.close()
    server.closeAllConnections()
    // Sends the last changes, and leaves the cluster.
    await list.close()
  })
}
