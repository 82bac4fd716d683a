// Runs a real Alertmanager to try the example on, and talks to its HTTP API.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'

const PROGRAMS = ['prometheus-alertmanager', 'alertmanager']

export class Alertmanager {
  readonly peer: string
  private readonly api: string
  private readonly process: ChildProcess
  private readonly folder: string

  /** @throws Error if Alertmanager is not installed */
  static async start(): Promise<Alertmanager> {
    const folder = await mkdtemp(join(tmpdir(), 'alertmanager-'))
    const configuration = join(folder, 'configuration.yml')
    await writeFile(configuration, 'route:\n  receiver: nobody\nreceivers:\n  - name: nobody\n')
    const [gossip, web] = await freeAddresses(2)
    const api = `http://${web}/api/v2`
    const flags = [
      `--config.file=${configuration}`,
      `--storage.path=${folder}`,
      `--cluster.listen-address=${gossip}`,
      `--web.listen-address=${web}`,
    ]
    for (const program of PROGRAMS) {
      const child = spawn(program, flags, { stdio: 'ignore' })
      const isMissing = once(child, 'error').then(() => true)
      if (await Promise.race([isMissing, pause(300, false)])) continue
      while (child.exitCode === null) {
        const status = await fetch(`${api}/status`).catch(() => undefined)
        if (status?.ok) return new Alertmanager(child, folder, gossip, api)
        await pause(50)
      }
      await rm(folder, { recursive: true })
      throw new Error(`${program} ended at its start, with exit code ${child.exitCode}.`)
    }
    await rm(folder, { recursive: true })
    throw new Error('Install Alertmanager first (Debian: apt-get install prometheus-alertmanager).')
  }

  private constructor(child: ChildProcess, folder: string, peer: string, api: string) {
    this.peer = peer
    this.api = api
    this.process = child
    this.folder = folder
  }

  /** The names of all members that this Alertmanager knows. */
  async peers(): Promise<string> {
    const { cluster } = await this.get<{ cluster: { peers: { name: string }[] } }>('status')
    return cluster.peers.map(({ name }) => name).join(' and ')
  }

  async fire(job: string): Promise<void> {
    await this.post('alerts', [{ labels: { alertname: 'Failed', job } }])
  }

  /** The alert's state: `active`, or `suppressed` if a silence mutes it. */
  async state(job: string): Promise<string | undefined> {
    type Alert = { labels: { job: string }; status: { state: string } }
    const alerts = await this.get<Alert[]>('alerts')
    return alerts.find(({ labels }) => labels.job === job)?.status.state
  }

  async silence(job: string, comment: string): Promise<void> {
    const now = Date.now()
    await this.post('silences', {
      matchers: [{ name: 'job', value: job, isRegex: false }],
      startsAt: new Date(now).toISOString(),
      endsAt: new Date(now + 3_600_000).toISOString(),
      createdBy: 'Ann',
      comment,
    })
  }

  async stop(): Promise<void> {
    this.process.kill()
    await once(this.process, 'close')
    await rm(this.folder, { recursive: true })
  }

  private async get<Answer>(path: string): Promise<Answer> {
    return (await (await fetch(`${this.api}/${path}`)).json()) as Answer
  }

  private async post(path: string, body: object): Promise<void> {
    const headers = { 'content-type': 'application/json' }
    const response = await fetch(`${this.api}/${path}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
    })
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`)
  }
}

async function freeAddresses(count: number): Promise<string[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const ports = servers.map((server) => (server.address() as AddressInfo).port)
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  return ports.map((port) => `127.0.0.1:${port}`)
}
