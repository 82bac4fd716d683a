import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { Process } from '../support/process.mjs'

export const KEY = randomBytes(32).toString('base64')

/** One end of a line. The benchmark itself runs at the near end. */
export interface Site {
  readonly host: string
  /** The address at which the benchmark reaches this site without using the line. */
  readonly controlHost: string
  /** Stands before a command to run it at this site. */
  readonly prefix: readonly string[]
}

export interface Line {
  readonly near: Site
  readonly far: Site
  /** The bytes that have crossed in both directions since the last call. */
  carried(): Promise<number>
}

let lines = 0

/** Call this once in new namespaces. A private `/run` hides our sites from the machine. */
export function prepareNamespace(): void {
  execFileSync('mount', ['-n', '-t', 'tmpfs', 'tmpfs', '/run'])
  ip(['link set lo up'])
}

export async function openLine({ rtt, mbit }: Record<'rtt' | 'mbit', number>): Promise<Line> {
  const name = `line${++lines}`
  const subnet = `10.${lines}`
  const near = { host: `${subnet}.0.1`, controlHost: `${subnet}.1.1`, prefix: [] }
  const far = {
    host: `${subnet}.0.2`,
    controlHost: `${subnet}.1.2`,
    prefix: ['ip', 'netns', 'exec', name],
  }
  const forwarder = await Process.go()
  await forwarder.call('line', { name, seconds: rtt / 1_000, bitsPerSecond: mbit * 1e6 })
  const wiring = (device: string, own: Site, other: Site): string[] => [
    `address add ${own.controlHost}/24 dev ${name}`,
    `link set ${name} up`,
    `address add ${own.host} dev ${device}`,
    `link set ${device} up txqueuelen 10000`,
    `route add ${other.host} dev ${device} congctl cubic`,
  ]
  ip([
    `netns add ${name}`,
    `link set ${name}-far netns ${name}`,
    `link add ${name} type veth peer name ${name} netns ${name}`,
    ...wiring(`${name}-near`, near, far),
  ])
  ip(['link set lo up', ...wiring(`${name}-far`, far, near)], '-n', name)
  return { near, far, carried: () => forwarder.call<number>('carried') }
}

export function startAt({ prefix }: Site, command: readonly string[]): ChildProcess {
  const [file, ...words] = [...prefix, ...command]
  const env = { PATH: process.env['PATH'], HEARSAY_KEY: KEY, HEARSAY_TOKEN: KEY }
  return spawn(file, words, { env, stdio: ['ignore', 'ignore', 'inherit'] })
}

export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now()
  await work()
  return (performance.now() - startedAt) / 1_000
}

function ip(commands: readonly string[], ...flags: string[]): void {
  execFileSync('ip', [...flags, '-batch', '-'], { input: commands.join('\n') })
}
