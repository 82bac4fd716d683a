// examples/production, with clients that chat, buy, log in, and try to get past the limit on logins.
// They stand where the ingress controller would, and so report their own addresses.
import { randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import pg from 'pg'
import { io } from 'socket.io-client'
import { blockOf } from '../../applications/shutdown/pages.ts'
import { defer, root, temporaryFolder, until } from '../../support/index.ts'
import { Ledger, type Request, send } from './ledger.ts'
import { CONTROL_PLANE } from './network.ts'
import { type Description, type Fault, inNamespace, type Traffic } from './workload.ts'

const REPORT_MS = 3_000
const CREDITS = 1_000

let addresses = 0
const newAddress = () => `198.18.${++addresses >> 8}.${addresses & 255}`

const post = (path: string, name: string, from: string): Request => ({
  method: 'POST',
  path,
  headers: { 'content-type': 'application/json', 'x-forwarded-for': from },
  body: JSON.stringify({ name, password: 'correct horse' }),
})

async function query(url: string, text: string) {
  const client = new pg.Client(url)
  await client.connect()
  return (await client.query(text).finally(() => client.end())).rows
}

/** @param server is the URL of a PostgreSQL, in which this gets a database of its own */
export async function chat(variant: 'base' | 'coordinator', server: string): Promise<Description> {
  await query(server, `CREATE DATABASE ${variant}`)
  const database = server.replace(/\w+$/, variant)
  const namespace = `chat-${variant}`
  return {
    namespace,
    resource: 'deployment/chat',
    service: 'chat',
    port: 3000,
    async install({ kubectl, shell }) {
      const schedule = `--from-literal=REPORT_SCHEDULE='*/${REPORT_MS / 1_000} * * * * *'`
      const script = blockOf('guides/deploy.md', 'kubectl apply')
        .replace(/postgres:\S+/, `${database.replace('127.0.0.1', CONTROL_PLANE)} ${schedule}`)
        .replace('kubernetes/base', `kubernetes/${variant}`)
      await kubectl('create', 'namespace', namespace)
      await shell(inNamespace(namespace, script), copyOfManifests())
    },
    startTraffic: (service, fault) =>
      startTraffic(database, service, skippableRuns(variant, fault), fault),
  }
}

/** In a drain, a node with two cores must take the agents and both chats, so these request less. */
function copyOfManifests(): string {
  const folder = temporaryFolder()
  const manifests = join(folder, 'kubernetes')
  cpSync(join(root, 'examples/production/kubernetes'), manifests, { recursive: true })
  const file = join(manifests, 'base/deployment.yaml')
  writeFileSync(file, readFileSync(file, 'utf8').replace('cpu: 100m', 'cpu: 80m'))
  return folder
}

/** How many runs of the job a fault may cost. */
function skippableRuns(variant: string, fault?: Fault): number {
  if (fault === undefined) return 0
  // A run that a victim had won is not repeated.
  if (fault.victims.length > 0) return 2
  // The API server is away, which matters only where it is the coordinator.
  return variant === 'coordinator' ? Number.POSITIVE_INFINITY : 0
}

async function startTraffic(
  database: string,
  service: string,
  skippable: number,
  fault?: Fault,
): Promise<Traffic> {
  const [buyer, other] = await Promise.all([signUp(service), signUp(service)])
  const guesser = newAddress()
  const guess = () => post('/login', buyer.name, guesser)
  await until('the limit', async () => (await send(service, guess())).status === 429)

  const ledger = new Ledger()
  const buy = ({ token }): Request => ({
    method: 'PUT',
    path: `/gifts/${randomUUID()}`,
    headers: { authorization: `Bearer ${token}` },
  })
  const start = (target: string, keepAlive: boolean, user: typeof buyer) => {
    const common = { target, keepAlive, pauseMs: 1_000 }
    ledger.start({ ...common, kind: 'purchase', rightStatus: 200, next: () => buy(user) })
    // It has the right password, so only the limit keeps it out.
    ledger.start({ ...common, kind: 'blocked', rightStatus: 429, pauseMs: 200, next: guess })
  }
  start(service, false, buyer)
  start(service, true, buyer)
  const survivors = fault?.survivors.map(({ url }) => url) ?? []
  for (const url of survivors) start(url, true, buyer)
  const next = () => post('/login', other.name, newAddress())
  const logins = { kind: 'login', rightStatus: 200, pauseMs: 2_000, keepAlive: false, next }
  ledger.start({ ...logins, target: survivors[0] ?? service })

  // A replica that crashes takes its clients' sessions with it, so those are promised nothing.
  const rooms = fault === undefined ? [service] : survivors
  const chatters = [0, 1, 2].map((each) => new Chatter(rooms[each % rooms.length], other.token))
  await Promise.all(chatters.map(({ socket }) => once(socket, 'connect')))
  await until('a first event', () => chatters.every(({ isGreeted }) => isGreeted))
  for (const each of chatters) ledger.every(500, () => each.say())

  const startedAt = Date.now()
  let endedAt: number | undefined
  return {
    ledger,
    async damage() {
      endedAt ??= Date.now()
      return [
        ...chatters.flatMap((each) => each.damage(chatters)),
        ...(await damagedPurchases(database, ledger)),
        ...(await damagedJobs(database, startedAt, endedAt, skippable)),
      ]
    },
  }
}

async function signUp(service: string): Promise<{ name: string; token: string }> {
  const name = `user-${randomBytes(4).toString('hex')}`
  const { status, body } = await send(service, post('/users', name, newAddress()))
  if (status !== 201) throw new Error(`${name} could not sign up: ${status} ${body}`)
  return { name, token: JSON.parse(body).token }
}

async function damagedPurchases(database: string, { entries }: Ledger): Promise<string[]> {
  const gifts = await query(database, 'SELECT id FROM gifts')
  const stored = new Set(gifts.map(({ id }) => `/gifts/${id}`))
  const confirmed = entries.filter(({ kind, isRight }) => kind === 'purchase' && isRight)
  const spent = '(SELECT count(*) FROM gifts WHERE buyer = name)'
  const wrong = await query(database, `SELECT * FROM users WHERE credits + ${spent} <> ${CREDITS}`)
  return [
    ...confirmed.filter(({ path }) => !stored.has(path)).map(({ path }) => `${path} is lost`),
    ...wrong.map(({ name }) => `the credits of ${name} do not match the gifts`),
  ]
}

/** No run may ever be repeated. Of those between these times, the last must never be skipped. */
async function damagedJobs(database: string, from: number, to: number, skippable: number) {
  const rows = await query(database, 'SELECT due, count(*)::int FROM reports GROUP BY due')
  const done = new Set(rows.map(({ due }) => due.getTime()))
  const skipped: number[] = []
  for (let due = Math.ceil(from / REPORT_MS) * REPORT_MS; due <= to; due += REPORT_MS) {
    if (!done.has(due)) skipped.push(due)
  }
  const lost = skipped.filter((due) => skipped.length > skippable || due > to - REPORT_MS)
  return [
    ...rows.filter(({ count }) => count > 1).map(({ due }) => `the job of ${due} ran twice`),
    ...lost.map((due) => `the job of ${new Date(due).toISOString()} did not run`),
  ]
}

/** A user in the chat. It reconnects as the example's page does, but sends no message again. */
class Chatter {
  readonly socket
  isGreeted = false
  private readonly acknowledged: string[] = []
  private readonly heard = new Map<string, number>()
  private readonly problems: string[] = []

  constructor(url: string, token: string) {
    const options = { transports: ['websocket'], reconnectionDelay: 500, forceNew: true }
    this.socket = io(url, { ...options, auth: { token }, ackTimeout: 30_000 })
    defer(() => this.socket.close())
    this.socket.on('said', ({ id }) => this.heard.set(id, (this.heard.get(id) ?? 0) + 1))
    this.socket.once('online', () => {
      this.isGreeted = true
      this.socket.on('connect', () => {
        if (!this.socket.recovered)
          this.problems.push(`a session ended at ${new Date().toISOString()}`)
      })
    })
  }

  async say(): Promise<void> {
    const id = `${new Date().toISOString()} ${randomUUID()}`
    try {
      await this.socket.emitWithAck('say', id, 'hello')
      this.acknowledged.push(id)
    } catch (error) {
      // A message can cross the closing of its connection. Its sender is told, and the page resends it.
      if (!String(error).includes('disconnected')) this.problems.push(`${id}: ${String(error)}`)
    }
  }

  damage(all: readonly Chatter[]): string[] {
    const missed = all.flatMap((each) => each.acknowledged).filter((id) => !this.heard.has(id))
    return [
      ...this.problems,
      ...missed.map((id) => `the message ${id} is lost`),
      ...[...this.heard].filter(([, count]) => count > 1).map(([id]) => `${id} came twice`),
    ]
  }
}
