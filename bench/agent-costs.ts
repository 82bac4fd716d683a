// What an idle agent and one command cost, beside Serf's. It needs Linux, Bash and `serf`.
//   npm run bench -- agent-costs
import { execFile, spawn } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { startAgents } from './support/agents.mjs'
import { median, Report, ratio, readFlags, whole } from './support/report.mjs'
import { inTurns } from './support/turns.ts'

const TITLE = 'An idle agent and its command line'
const SETTLE_MS = 15_000
const SERF_RPC = '-rpc-addr=127.0.0.1:17373'
const hearsay = join(import.meta.dirname, '../packages/agent/bin/hearsay.js')
const run = promisify(execFile)

const flags = readFlags(TITLE, {
  seconds: [30, 'how long the idle agents are watched'],
  turns: [15, 'how often each command runs'],
})
const [serfVersion] = (await run('serf', ['version'])).stdout.split('\n')
const report = new Report(TITLE, flags, {
  figures: `the voluntary context switches of a lone agent's threads in ${flags.seconds} s, and the median of ${flags.turns} runs of each command. Serf ${serfVersion} has no store, so it lists its members in both rows`,
})

function wakeUps(pid: number): number {
  return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => {
    const status = readFileSync(`/proc/${pid}/task/${thread}/status`, 'utf8')
    return sum + Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)?.[1])
  }, 0)
}

async function wakeUpsPerSecond(pid: number): Promise<number> {
  const before = wakeUps(pid)
  await sleep(1_000 * flags.seconds)
  return (wakeUps(pid) - before) / flags.seconds
}

async function cpuMs(command: readonly string[]): Promise<number> {
  const timed = ['--norc', '-c', 'TIMEFORMAT="%3U %3S"; time "$@" 2>&1', '-', ...command]
  // A variable such as NODE_EXTRA_CA_CERTS would add to every start of Node.
  const { stderr } = await run('bash', timed, { env: { PATH: process.env['PATH'] } })
  return stderr.split(' ').reduce((sum, seconds) => sum + 1_000 * Number(seconds), 0)
}

const [agent] = await startAgents(1)
const serf = spawn('serf', ['agent', '-bind=127.0.0.1:17946', SERF_RPC], { stdio: 'ignore' })
try {
  const http = `http://127.0.0.1:${agent.port}`
  await fetch(`${http}/v1/kv/a`, { method: 'PUT', body: 'b' })
  await sleep(SETTLE_MS)
  const [ours, theirs] = await Promise.all([agent.pid, Number(serf.pid)].map(wakeUpsPerSecond))
  const commands = [
    [process.execPath, hearsay, 'kv', 'get', 'a', '--http', http],
    [process.execPath, hearsay, 'members', '--http', http],
    [process.execPath, '-e', `require('node:http').get('${http}/v1/kv/a', () => process.exit())`],
    ['serf', 'members', SERF_RPC],
  ]
  const series = await inTurns('commands', commands, flags.turns, cpuMs)
  const [get, members, bare, ofSerf] = series.map(median)
  const beside = (own: number, other: number): string[] => [
    whole(other),
    whole(own),
    ratio(own / other),
  ]
  report.table(
    ['Cost', 'Serf', 'hearsay', 'hearsay ÷ Serf', 'hearsay ÷ a bare Node request'],
    [
      ['Wake-ups a second', ...beside(ours, theirs), ''],
      ['`kv get`, CPU ms', ...beside(get, ofSerf), ratio(get / bare)],
      ['`members`, CPU ms', ...beside(members, ofSerf), ratio(members / bare)],
    ],
  )
} finally {
  serf.kill()
  await agent.stop()
}
report.finish()
