// One second of load from wrk, and the CPU time that the server's processes took for it.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { cpuSeconds } from '../support/peers.mjs'
import type { Call } from './calls.ts'
import type { Server } from './servers.ts'

export interface Load {
  readonly name: string
  readonly server: Server
  readonly call: Call
}

export interface Turn {
  readonly answers: number
  readonly seconds: number
  readonly cpuSeconds: number
  readonly medianMs: number
  readonly p99Ms: number
}

const SCRIPT = join(import.meta.dirname, 'load.lua')
/** Replication goes on after the last answer, and belongs to the cost. */
const SETTLE_MS = 100
let seed = 0

export async function runTurn(load: Load, connections: number, keys: number): Promise<Turn> {
  const { ports, pids } = load.server
  const { method, path, body } = load.call
  const cpu = (): number => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0)
  const before = cpu()
  const { stdout } = await promisify(execFile)('wrk', [
    ...['-t1', `-c${connections}`, '-d1s', '-s', SCRIPT, `http://127.0.0.1:${ports[0]}`],
    ...['--', `${keys}`, `${++seed}`, method, path, ...(body === undefined ? [] : [body])],
  ])
  await sleep(SETTLE_MS)
  const summary = stdout.slice(stdout.lastIndexOf('{'))
  const { failed, ...turn } = JSON.parse(summary) as Omit<Turn, 'cpuSeconds'> & { failed: number }
  if (failed > 0) throw new Error(`${load.name}: ${failed} requests failed.`)
  return { ...turn, cpuSeconds: cpu() - before }
}

export function answersPer(unit: 'seconds' | 'cpuSeconds', turns: readonly Turn[]): number {
  const total = (name: keyof Turn): number => turns.reduce((sum, turn) => sum + turn[name], 0)
  return total('answers') / total(unit)
}
