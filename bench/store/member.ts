// One server in a process of its own, and what it has cost.
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { cpuSeconds, freePort } from '../support/peers.mjs'
import { memoryMiB } from '../support/process-memory.ts'
import { type Call, send } from './calls.ts'
import { at, start } from './servers.ts'

export interface Member {
  readonly child: ChildProcess
  readonly port: number
}

export interface Program {
  /** Succeeds once the member has loaded its keys. */
  readonly ready: Call
  start(directory: string, port: number): ChildProcess
}

const START_MS = 600_000
export const cli = at('packages/agent/bin/hearsay.js')

/** An agent with these flags. Without a directory, it keeps its keys in memory. */
export function agentWith(...flags: string[]): Program {
  return {
    ready: { method: 'GET', path: '/readyz' },
    start: (directory, port) => {
      const child = start(process.execPath, [
        ...[cli, 'agent', '--bind', '127.0.0.1:0', '--http', `127.0.0.1:${port}`],
        ...['--name', `agent-${port}`],
        ...(directory === '' ? ['--in-memory'] : ['--data-dir', directory]),
        ...flags,
      ])
      child.stdout?.resume()
      return child
    },
  }
}

export async function started(program: Program, directory: string): Promise<Member> {
  const port = await freePort()
  const child = program.start(directory, port)
  const until = performance.now() + START_MS
  while ((await send(port, program.ready).catch(() => undefined)) === undefined) {
    if ((child.exitCode ?? child.signalCode) !== null || performance.now() > until)
      throw new Error(`${child.spawnargs.join(' ')} did not start.`)
    await sleep(200)
  }
  return { child, port }
}

/** Kills a member, and returns the CPU seconds that it has used. */
export async function stop(member: Member): Promise<number> {
  const cpu = cpuOf(member)
  member.child.kill('SIGKILL')
  await once(member.child, 'exit')
  return cpu
}

export function cpuOf({ child }: Member): number {
  return cpuSeconds(child.pid ?? 0)
}

export function peakMiB({ child }: Member): number {
  return memoryMiB(child, 'VmHWM')
}
