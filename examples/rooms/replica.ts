// One replica of the web application. Every replica can serve every request.
import { readFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { HearsayError, joinCluster } from 'hearsay'
import { generate, load, Room } from './room.ts'

type Route = (request: IncomingMessage, response: ServerResponse, url: URL) => unknown

const page = readFileSync(new URL('page.html', import.meta.url))
const cluster = await joinCluster({ logger: { info: () => undefined, warn: console.warn } })
const { name } = cluster.self
const news = cluster.topic<'room' | 'answer'>('news')
const answers = cluster.streams<string>('answers', { keepMs: 600_000 })
const rooms = cluster.objects('room', {
  open: async () => new Room(await load(), name, () => news.publish('room')),
})
const lobby = rooms.get('lobby')

/** Starts a stream of server-sent events. The signal aborts when the browser disconnects. */
function events(response: ServerResponse) {
  const controller = new AbortController()
  response.on('close', () => controller.abort())
  response.writeHead(200, { 'content-type': 'text/event-stream' }).write('retry: 200\n\n')
  const send = (event: string, data: unknown, id?: string): void => {
    response.write(`${id ? `id: ${id}\n` : ''}event: ${event}\ndata: ${JSON.stringify(data)}\n\n`)
  }
  return { send, signal: controller.signal }
}

const routes: Record<string, Route | undefined> = {
  'GET /': (_, response) => response.setHeader('content-type', 'text/html').end(page),

  'GET /room': (_, response) => {
    const { send, signal } = events(response)
    const update = (): Promise<unknown> =>
      lobby.read().then(
        (room) => send('room', room),
        () => response.end(),
      )
    const stops = [
      news.subscribe((what) => (what === 'room' ? update() : send('answer', null))),
      cluster.on('leave', update),
      cluster.on('fail', update),
    ]
    signal.addEventListener('abort', () => {
      for (const stop of stops) stop()
    })
    return update()
  },

  'POST /say': async (_, response, url) => {
    await lobby.say((url.searchParams.get('text') ?? '').slice(0, 200))
    response.end()
  },

  'POST /answer': async (_, response) => {
    await answers.start('lobby', ({ signal }) => generate(name, signal))
    await news.publish('answer')
    response.end()
  },

  'POST /stop': async (_, response) => response.end(String(await answers.cancel('lobby'))),

  'GET /answer': async (request, response) => {
    const { send, signal } = events(response)
    try {
      const after = request.headers['last-event-id'] as string | undefined
      const stream = await answers.read('lobby', { after, signal })
      for await (const { id, data } of stream ?? []) send('chunk', data, id)
      send('end', stream ? 'done' : 'unknown')
    } catch (error) {
      // If this replica is leaving, the browser reconnects to another replica and resumes there.
      const code = error instanceof HearsayError ? error.code : 'failed'
      if (code !== 'ERR_CLOSED') send('end', code)
    }
    response.end()
  },
}

const server = createServer(async (request, response) => {
  try {
    const url = new URL(request.url ?? '/', 'http://localhost')
    const route = routes[`${request.method} ${url.pathname}`]
    if (route === undefined) response.writeHead(404).end()
    else await route(request, response, url)
  } catch (error) {
    response.writeHead(503, { 'content-type': 'text/plain' }).end(String(error))
  }
})
await cluster.ready({ members: 1 })
server.listen(0, '127.0.0.1', () => process.send?.((server.address() as AddressInfo).port))

cluster.shutDownOnSignal(server)
process.once('disconnect', () => process.exit())
