// Clients of the production example. They keep their own ledger, and believe no replica's.
import { once } from 'node:events'
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { io } from 'socket.io-client'
import { defer, until } from '../../support/index.ts'
import { repeat } from '../shutdown/pages.ts'
import { PORT } from './service.ts'

export interface Answer {
  /** 0 if the connection broke. */
  readonly status: number
  readonly body: string
}

const PASSWORD = 'correct horse'
let addresses = 1

/** An address of the loopback network that no other client has used. */
export function newAddress(): string {
  addresses++
  return `127.1.${addresses >> 8}.${addresses & 255}`
}

export function call(method: string, path: string, from: string, { body, token }: Sent = {}) {
  const headers = {
    ...(body && { 'content-type': 'application/json' }),
    ...(token && { authorization: `Bearer ${token}` }),
  }
  return new Promise<Answer>((resolve) => {
    const fail = ({ message }: Error) => resolve({ status: 0, body: message })
    const options = { host: '127.0.0.1', port: PORT, localAddress: from, agent: false }
    request({ ...options, method, path, headers }, (response) => {
      text(response).then((all) => resolve({ status: response.statusCode, body: all }), fail)
    })
      .on('error', fail)
      .end(JSON.stringify(body))
  })
}

interface Sent {
  readonly body?: object
  readonly token?: string
}

export function logIn(name: string, from: string, password = PASSWORD): Promise<Answer> {
  return call('POST', '/login', from, { body: { name, password } })
}

export async function signUp(name: string): Promise<{ name: string; token: string }> {
  const answer = await call('POST', '/users', newAddress(), { body: { name, password: PASSWORD } })
  if (answer.status !== 201) throw new Error(`${name} could not sign up: ${answer.body}`)
  return { name, token: JSON.parse(answer.body).token }
}

/** A user in the chat, with the options of the example's page. */
export class Chatter {
  readonly name: string
  readonly socket
  readonly said: { id: string; at: number }[] = []
  readonly heard: string[] = []
  readonly onlineLists: string[][] = []
  readonly reconnects: { recovered: boolean; at: number }[] = []

  constructor({ name, token }) {
    this.name = name
    this.socket = io(`http://127.0.0.1:${PORT}`, {
      auth: { token },
      transports: ['websocket'],
      reconnectionDelay: 500,
      retries: 10,
      ackTimeout: 10_000,
      forceNew: true,
    })
    defer(() => this.socket.close())
    this.socket.on('said', ({ id }) => this.heard.push(id))
    this.socket.on('online', (users) => this.onlineLists.push(users))
    this.socket.once('connect', () => {
      this.socket.on('connect', () => {
        this.reconnects.push({ recovered: this.socket.recovered, at: Date.now() })
      })
    })
  }

  async say(): Promise<void> {
    const id = `${this.name} ${this.said.length}`
    this.said.push({ id, at: Date.now() })
    await new Promise((resolve, reject) => {
      this.socket.emit('say', id, 'hello', (error) => (error ? reject(error as Error) : resolve(0)))
    })
  }
}

export type Traffic = Awaited<ReturnType<typeof startTraffic>>

/** Six users chat, two of them buy gifts over two connections each, and one address is blocked. */
export async function startTraffic(prefix: string) {
  const users = await Promise.all([0, 1, 2, 3, 4, 5].map((each) => signUp(`${prefix}-${each}`)))
  const names = users.map(({ name }) => name)
  // No other request comes between these, so each replica gets two.
  const chatters = users.map((user) => new Chatter(user))
  await Promise.all(chatters.map(({ socket }) => once(socket, 'connect')))
  const isComplete = (list: string[] = []) => names.every((name) => list.includes(name))
  await until('all see all', () => chatters.every((each) => isComplete(each.onlineLists.at(-1))))
  for (const { onlineLists } of chatters) onlineLists.length = 0

  const guesser = newAddress()
  await until(
    'the limit',
    async () => (await logIn(names[0], guesser, 'a wrong one')).status === 429,
  )

  const gifts: (Answer & { user: string; id: string })[] = []
  const logins: Answer[] = []
  const blocked: Answer[] = []
  const paced = (pauseMs: number, step: (count: number) => Promise<unknown>) =>
    repeat((count) => Promise.all([step(count), sleep(pauseMs)]))
  const startedAt = Date.now()
  const stops = [
    ...chatters.map((each) => paced(100, () => each.say())),
    ...[0, 1, 2, 3].map((lane) =>
      paced(300, async (count) => {
        const [{ name, token }, id] = [users[lane % 2], `${lane}-${count}`]
        gifts.push({ user: name, id, ...(await call('PUT', `/gifts/${id}`, guesser, { token })) })
      }),
    ),
    paced(1_000, async () => logins.push(await logIn(names[0], newAddress()))),
    // It has the right password by now.
    paced(100, async () => blocked.push(await logIn(names[0], guesser))),
  ]

  return {
    ...{ names, chatters, gifts, logins, blocked, startedAt },
    /** The lists of who is online that lacked one of the users. */
    incompleteLists: () =>
      chatters.flatMap(({ onlineLists }) => onlineLists.filter((list) => !isComplete(list))),
    /** Waits until each of these counts has grown by three. */
    async goesOn(...counts: (() => number)[]): Promise<void> {
      const all = [
        ...counts,
        () => blocked.length,
        ...chatters.map((each) => () => each.said.length),
      ]
      const before = all.map((count) => count())
      await until('more traffic', () => all.every((count, index) => count() >= before[index] + 3))
    },
    stop: () => Promise.all(stops.map((stop) => stop())),
  }
}
