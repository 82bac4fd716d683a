// Agents with disks on three hosts, with a key, a token and otherwise the defaults.
import { renameSync } from 'node:fs'
import { join } from 'node:path'
import {
  Agent,
  createNetwork,
  type Host,
  hearsayOf,
  run,
  temporaryFolder,
  untilNone,
} from '../../../support/index.ts'
import { checkouts, Deployment, type Instance, type Release, SLOTS } from './deployment.ts'
import type { Write } from './ledger.ts'

const env = { HEARSAY_TOKEN: 'made-up-token' }

class AgentInstance implements Instance {
  readonly takesConditions = true
  readonly id: string
  readonly release: Release
  readonly process: Agent

  constructor(id: string, release: Release, host: Host, directory: string) {
    this.id = id
    this.release = release
    const flags = ['--data-dir', directory, '--http', `${host.address}:4001`]
    this.process = new Agent(flags, { name: id, host, env, hearsay: hearsayOf(checkouts[release]) })
  }

  async ready(): Promise<void> {
    await this.process.ready()
    await untilNone(async () => {
      const { ok, text } = await this.call('GET', '/readyz')
      return ok ? [] : [`${this.id} is not ready: ${text}`]
    })
  }

  /** Runs the `hearsay` command of the agent's own release against it. */
  command(...words: string[]): Promise<string> {
    const hearsay = hearsayOf(checkouts[this.release])
    return run([...hearsay, ...words, '--http', this.process.http], { env })
  }

  async write({ key, value, acks, ttlMs, ifValue }: Write): Promise<void> {
    const path = `/v1/kv/${key}`
    const headers: Record<string, string> = {}
    if (ifValue === null) headers['if-none-match'] = '*'
    else if (ifValue !== undefined) {
      const { text, version } = await this.call('GET', path)
      if (text !== ifValue) throw new Error(`${key} is ${text}`)
      headers['if-match'] = version
    }
    const query = new URLSearchParams()
    if (acks !== undefined) query.set('acks', `${acks}`)
    if (ttlMs !== undefined) query.set('ttl', `${ttlMs}ms`)
    const method = value === undefined ? 'DELETE' : 'PUT'
    const { ok, text } = await this.call(method, `${path}?${query.toString()}`, value, headers)
    if (!ok) throw new Error(text)
  }

  async contents(after?: string): Promise<Record<string, string>> {
    const query = after === undefined ? '' : `?after=${after}`
    const { ok, text } = await this.call('GET', `/v1/export${query}`)
    if (!ok) throw new Error(`${this.id} refused an export: ${text}`)
    const lines = text.trim().split('\n')
    const { next } = JSON.parse(lines.pop() ?? '') as { next?: string }
    const contents = next === undefined ? {} : await this.contents(next)
    for (const line of lines) {
      const { key, base64, expiresAt } = JSON.parse(line) as Record<string, string | undefined>
      const value = atob(base64 ?? '')
      const hasLostExpiry = value.startsWith('lasting') && expiresAt === undefined
      contents[String(key)] = hasLostExpiry ? `${value}, without its expiry` : value
    }
    return contents
  }

  private async call(method: string, path: string, body: string | null = null, more = {}) {
    const headers = { authorization: `Bearer ${env.HEARSAY_TOKEN}`, ...more }
    const signal = AbortSignal.timeout(60_000)
    const response = await this.process.fetch(path, { method, body, headers, signal })
    const version = response.headers.get('etag') ?? ''
    return { ok: response.ok, text: await response.text(), version }
  }
}

export class Agents extends Deployment<AgentInstance> {
  private readonly directories = SLOTS.map(() => temporaryFolder())
  private readonly hosts: Host[]
  private renames = 0

  static async create(): Promise<Agents> {
    const network = await createNetwork()
    return new Agents(network.publish(network.hosts(SLOTS.length)))
  }

  private constructor(hosts: Host[]) {
    super()
    this.hosts = hosts
  }

  /** Takes the three steps of the manual, for one agent at a time. */
  async rollBack(slots = SLOTS): Promise<void> {
    for (const slot of slots) {
      await this.at(slot).command('kv', 'export', join(temporaryFolder(), 'keys.ndjson'))
      await this.stop(slot)
      this.setStoreAside(slot)
      await this.start(slot, 'last')
      await this.check()
    }
  }

  setStoreAside(slot: number): void {
    const folder = join(this.directories[slot], 'kv')
    renameSync(folder, `${folder}-0.17-${++this.renames}`)
  }

  protected create(slot: number, release: Release, id: string): AgentInstance {
    return new AgentInstance(id, release, this.hosts[slot], this.directories[slot])
  }
}
