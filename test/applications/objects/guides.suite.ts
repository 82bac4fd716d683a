// Runs the example programs of the guides unchanged, on several processes and with injected faults.
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { connect } from 'node:net'
import { dirname, join } from 'node:path'
import { AbstractChat, DefaultChatTransport } from 'ai'
import { expect, it } from 'vitest'
import { WebSocket } from 'ws'
import { programsIn } from '../../../scripts/check/documents.mjs'
import { createNetwork, defer, Process, root } from '../../support/index.ts'
import { slowIt } from '../../support/variants.ts'

const PORT = 3000

/**
 * Finds the program that contains `text` in a guide or its reference page, and starts `count`
 * copies on separate hosts.
 */
async function start(guide, text, count, addition = '') {
  const pages = ['guides', 'reference'].map((each) => join(root, `docs/${each}/${guide}.md`))
  const programs = pages
    .filter(existsSync)
    .flatMap((page) => programsIn(readFileSync(page, 'utf8')))
  const { code } = programs.find((program) => program.code.includes(text))
  const folder = join(root, 'node_modules/.cache/guides')
  const file = join(folder, `${guide}-${text}.mjs`)
  mkdirSync(folder, { recursive: true })
  const ready = `cluster.ready({ members: ${count} }).then(() => console.log('READY'))`
  const joined = 'const cluster = await joinCluster'
  const lines = code
    .split('\n')
    .map((line) => (line.startsWith(joined) ? `${line}; ${ready}` : line))
  writeFileSync(file, [...lines, addition].join('\n'))
  const network = await createNetwork()
  const replicas = network.publish(network.hosts(count)).map((host) => {
    const replica = new Process([process.execPath, file], {
      host,
      name: host.name,
      env: network.sharedFile,
    })
    return Object.assign(replica, { address: `${host.address}:${PORT}` })
  })
  await Promise.all(replicas.map((each) => each.printed('READY')))
  return replicas
}

slowIt(
  "the health guide's program exits on SIGTERM while a WebSocket and an event stream are open",
  async () => {
    const addition = `
    server.on('upgrade', (_, socket) => socket.write('HTTP/1.1 101 Switching Protocols\\r\\n\\r\\n'))
    server.prependListener('request', (_, response) => {
      response.write('event')
      response.end = () => {}
    })`
    const [leaving] = await start('health', 'notifyPm2', 1, addition)
    const socket = connect(PORT, leaving.address.split(':')[0]).on('error', () => undefined)
    socket.write('GET / HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n')
    const events = get(`http://${leaving.address}/`).on('error', () => undefined)
    await Promise.all([once(socket, 'data'), once(events, 'response')])
    expect(await leaving.stop()).toBe(0)
  },
)

async function enter({ address }) {
  const socket = new WebSocket(`ws://${address}/lobby`)
  const client = { socket, lines: [], closed: once(socket, 'close') }
  defer(() => socket.terminate())
  socket.on('message', (line: Buffer) => client.lines.push(line.toString()))
  await once(socket, 'open')
  return client
}

it('the chat example in the objects guide routes WebSockets to one room, which keeps its messages while every process is replaced', async () => {
  const replicas = await start('objects', 'WebSocketServer', 3)
  const said = []
  while (replicas.length > 0) {
    const clients = await Promise.all(replicas.map(enter))
    for (const { socket } of clients) {
      said.push(`line ${said.length}`)
      socket.send(said.at(-1))
      for (const { lines } of clients) await expect.poll(() => lines).toEqual(said)
    }
    expect(await replicas.shift().stop()).toBe(143)
    await clients[0].closed
  }
})

it("the chat example in the objects guide keeps confirmed messages when the room's process crashes", async () => {
  const addition = `process.stdin.on('data', async () => {
    console.log('HOME', (await rooms.locate('/lobby')).object !== undefined)
  })`
  const replicas = await start('objects', 'WebSocketServer', 3, addition)
  const writer = await enter(replicas[0])
  const said = Array.from({ length: 20 }, (_, n) => `line ${n}`)
  for (const line of said) writer.socket.send(line)
  await expect.poll(() => writer.lines).toEqual(said)
  for (const each of replicas) each.writeLine('')
  await Promise.all(replicas.map((each) => each.printed('HOME')))
  const home = replicas.find(({ lines }) => lines.includes('HOME true'))
  await home.kill()
  const reader = await enter(replicas.find((each) => each !== home))
  await expect.poll(() => reader.lines).toEqual(said)
})

it('the alarm example in the objects guide fires exactly once, even if two processes are stopped one after the other', async () => {
  const [first, second, last] = await start('objects', 'alarms', 3)
  for (const id of ['lamp', 'vase', 'desk']) first.writeLine(id)
  await first.printed('desk has a bid')
  await first.stop()
  await second.stop()
  const sold = () =>
    [first, second, last].flatMap(({ lines }) => lines.filter((line) => line.endsWith('sold')))
  await expect.poll(() => sold().sort()).toEqual(['desk is sold', 'lamp is sold', 'vase is sold'])
})

/** The client behind `useChat`, without a framework. */
class Chat extends AbstractChat {
  constructor({ address }, id) {
    const state = {
      status: 'ready',
      messages: [],
      pushMessage: (message) => state.messages.push(message),
      replaceMessage: (index, message) => state.messages.splice(index, 1, message),
      snapshot: (value) => structuredClone(value),
    }
    super({ id, state, transport: new DefaultChatTransport({ api: `http://${address}/api/chat` }) })
  }

  get answer() {
    const parts = this.lastMessage?.role === 'assistant' ? this.lastMessage.parts : []
    return parts.map(({ text = '' }) => text).join('')
  }

  async begin() {
    void this.sendMessage({ text: 'Count.' })
    await expect.poll(() => this.answer, { interval: 10 }).toContain('1 ')
  }
}

it('an AI SDK chat resumes after a reload and a deploy, and shows a crash as an error', async () => {
  const addition = "cluster.on('fail', () => console.log('FAILED'))"
  const [leaving, crashing, staying] = await start('streams', 'streamText', 3, addition)
  const resumed = async (id) => {
    const chat = new Chat(staying, id)
    await chat.resumeStream()
    return chat
  }
  expect(await resumed('new')).toMatchObject({ status: 'ready', messages: [] })

  const reloaded = new Chat(leaving, 'first')
  await reloaded.begin()
  await reloaded.stop()
  const stopping = leaving.stop()
  const whole = Array.from({ length: 30 }, (_, n) => `${n} `).join('')
  for (const _ of ['while it runs', 'after it has moved']) {
    const { status, answer } = await resumed('first')
    expect([status, answer]).toEqual(['ready', whole])
    await stopping
  }

  await new Chat(crashing, 'second').begin()
  const watching = new Chat(staying, 'second')
  const ending = watching.resumeStream()
  await expect.poll(() => watching.answer, { interval: 10 }).not.toBe('')
  await crashing.kill()
  await ending
  const cutOff = ['error', 'The answer was cut off.']
  expect([watching.status, watching.error.message]).toEqual(cutOff)
  expect(whole.startsWith(watching.answer) && watching.answer !== whole).toBe(true)
  await staying.printed('FAILED')
  const late = await resumed('second')
  expect([late.status, late.error.message]).toEqual(cutOff)
})

it('an AI SDK answer can be stopped without an error, and can carry large files and tool results', async () => {
  const addition = `
    const counting = model.doStream
    const tool = { toolCallId: 'c', toolName: 'mean', providerExecuted: true, dynamic: true }
    const result = { mean: NaN, seen: new Set(), rows: 'x'.repeat(1_200_000) }
    const rich = [
      { type: 'file', mediaType: 'image/png', data: { type: 'data', data: Buffer.alloc(900_000) } },
      { type: 'tool-call', input: '{}', ...tool },
      { type: 'tool-result', result, ...tool },
      ...[parts[0], words[7], parts.at(-1)],
    ]
    model.doStream = async (call) =>
      JSON.stringify(call.prompt).includes('Draw.')
        ? { stream: simulateReadableStream({ chunks: rich }) }
        : counting(call)`
  const [one, other] = await start('streams', 'streamText', 2, addition)
  const resumed = async (id) => {
    const chat = new Chat(other, id)
    await chat.resumeStream()
    return chat
  }
  const stopped = new Chat(one, 'stopped')
  await stopped.begin()
  await fetch(`http://${other.address}/api/chat/stopped/stream`, { method: 'DELETE' })
  await expect.poll(() => stopped.status).toBe('ready')
  expect(stopped.answer).not.toContain('29')
  expect(await resumed('stopped')).toMatchObject({ status: 'ready', answer: stopped.answer })

  await new Chat(one, 'rich').sendMessage({ text: 'Draw.' })
  const { status, answer, lastMessage } = await resumed('rich')
  expect([status, answer]).toEqual(['ready', '7 '])
  const { url } = lastMessage.parts.find(({ type }) => type === 'file')
  const { output } = lastMessage.parts.find((part) => 'output' in part)
  expect([url.length > 1_200_000, output.rows.length]).toEqual([true, 1_200_000])
  expect([output.mean, output.seen]).toEqual([null, {}])
})

it('streams.start() accepts a web stream under the TypeScript `lib` settings of Next.js', () => {
  const file = join(root, 'node_modules/.cache/guides/web-stream.ts')
  mkdirSync(dirname(file), { recursive: true })
  const program = `
    import type { Streams } from 'hearsay'
    declare const answers: Streams<string>
    answers.start('a', () => new ReadableStream<string>())
    // Before TypeScript 6, the type has no iterator with these settings.
    declare const plain: Omit<ReadableStream<string>, typeof Symbol.asyncIterator | 'values'>
    answers.start('a', () => plain)
    answers.start('a', async ({ signal }) => new ReadableStream<string>({ start: () => signal }))
    answers.start('a', async function* ({ signal }) { yield String(signal.aborted) })
    // @ts-expect-error: the chunks have another type
    answers.start('a', () => new ReadableStream<number>())`
  writeFileSync(file, program)
  const settings = '--ignoreConfig --noEmit --strict --skipLibCheck --lib dom,dom.iterable,esnext'
  const compiler = join(root, 'node_modules/@typescript/native/bin/tsc')
  const command = [compiler, ...settings.split(' '), file]
  const { status, stdout } = spawnSync(process.execPath, command, { encoding: 'utf8' })
  expect([stdout, status]).toEqual(['', 0])
})
