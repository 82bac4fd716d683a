import { createWriteStream, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { AgentEvent } from '../../../../packages/agent/src/contract/schemas.ts'
import { Agent, type Host, hearsayOf } from '../../../support/index.ts'
import { Api } from './api.ts'
import type { Disk } from './disk.ts'

const clock = join(import.meta.dirname, 'clock.mjs')
const READY_MS = 60_000
const ONLY_FLAGS = { HEARSAY_KEY: undefined, HEARSAY_JOIN: undefined, HEARSAY_LABEL: undefined }

export interface MemberOptions {
  readonly machine: Host
  readonly disk: Disk
  /** Whether it has a data directory. */
  readonly usesDisk: boolean
  /** Where its output goes. */
  readonly logs: string
  readonly key: string
  /** Addresses of the others, as they are when it starts. */
  readonly seeds: () => readonly string[]
  readonly onEvent: (event: AgentEvent) => void
  /** Its process ended, and nobody had asked for that. */
  readonly onCrash: (how: string) => void
}

/** An agent as a process on a host of its own. The host stays when the process ends. */
export class Member {
  readonly name: string
  readonly machine: Host
  readonly disk: Disk
  readonly api: Api
  host: string
  port = 7_946
  /** Grows with each start: what was asked of an earlier life may be answered by none. */
  life = 0
  /** The most memory that any of its processes had. */
  peakBytes = 0
  private readonly options: MemberOptions
  private readonly clockFile: string
  private process: Agent | undefined

  constructor(options: MemberOptions) {
    this.options = options
    this.machine = options.machine
    this.name = options.machine.name
    this.host = options.machine.address
    this.disk = options.disk
    this.api = new Api(() => `http://${this.host}:4001`)
    this.clockFile = join(options.logs, `${this.name}.clock`)
    writeFileSync(this.clockFile, '0')
  }

  get gossip(): string {
    return `${this.host}:${this.port}`
  }

  get isRunning(): boolean {
    return this.process !== undefined
  }

  /** Resolves when it says that it is ready. */
  async start(): Promise<void> {
    const { key, logs, seeds, usesDisk } = this.options
    const words = [
      ...['--name', this.name, '--bind', this.gossip, '--http', `${this.host}:4001`],
      ...['--key', key, '--token', this.api.token],
      ...(usesDisk ? ['--data-dir', this.disk.data] : []),
      ...(seeds().length > 0 ? ['--join', seeds().join(',')] : []),
    ]
    const [node, main] = hearsayOf()
    const agent = new Agent(words, {
      name: this.name,
      host: this.machine,
      hearsay: [node, '--import', clock, main],
      env: { ...ONLY_FLAGS, CHAOS_CLOCK: this.clockFile },
    })
    this.process = agent
    this.life++
    const log = (ending: string) =>
      createWriteStream(join(logs, this.name + ending), { flags: 'a' })
    agent.child.stderr.pipe(log('.log'))
    agent.child.stdout.pipe(log('.ndjson'))
    agent.onEvent((event) => this.options.onEvent(event as AgentEvent))
    agent.child.once('exit', (code, signal) => {
      if (this.process !== agent) return
      this.process = undefined
      this.options.onCrash(signal ?? `exit code ${code}`)
    })
    await agent.ready()
  }

  /** Resolves as soon as `/readyz` answers 200. */
  async untilReady(): Promise<void> {
    const deadline = Date.now() + READY_MS
    while ((await this.api.call('GET', '/readyz', 5_000)).status !== 200) {
      if (Date.now() > deadline) throw new Error(`${this.name} does not become ready`)
      await sleep(50)
    }
  }

  async stop(): Promise<void> {
    const agent = this.process
    this.measure()
    this.process = undefined
    await agent?.stop()
  }

  async kill(): Promise<void> {
    const agent = this.process
    this.measure()
    this.process = undefined
    await agent?.kill()
  }

  signal(signal: NodeJS.Signals): void {
    this.process?.signal(signal)
  }

  /** The one address of its host from now on. */
  moveTo(address: string): void {
    this.host = address
    this.machine.shell('ip address flush dev eth0', `ip address add ${address}/16 dev eth0`)
  }

  /** How far its wall clock is ahead of the right time; below 0 behind. */
  setClock(offsetMs: number): void {
    writeFileSync(this.clockFile, `${offsetMs}`)
    this.signal('SIGUSR2')
  }

  /** Notes the most memory that its process ever had. */
  measure(): void {
    if (this.process === undefined) return
    const status = readFileSync(`/proc/${this.process.child.pid}/status`, 'utf8')
    const [, kilobytes] = /^VmHWM:\s+(\d+) kB/m.exec(status) ?? []
    this.peakBytes = Math.max(this.peakBytes, Number(kilobytes ?? 0) * 1_024)
  }
}
