// The same programs and checker on real processes. The run on Redis shows that the checker asks for
// nothing that Redis lacks. These hosts are idle: a Redis client neither joins nor hands over, and each
// awaited call of a busy host takes a step, so the other states run in virtual time.
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import {
  createNetwork,
  installDebian,
  installNpm,
  type Program,
  startProgram,
  startServer,
} from '../../support/index.ts'
import { IS_ALL, slowIt } from '../../support/variants.ts'
import { execute } from './execute.ts'
import { type Act, generate, HEAP_MIB, HEAVY_ACTS, LIGHT_ACTS, PROCESSES } from './program.ts'

const SEEDS = Number(process.env['SEEDS'] ?? (IS_ALL ? 6 : 3))
const PROCESS = new URL('process.ts', import.meta.url)
const node = [process.execPath, `--max-old-space-size=${HEAP_MIB}`]

async function expectRight(processes: readonly Program[], heavyActs: readonly Act[]) {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const runners = processes.map((each) => ({
      start: () => each.call('start', seed),
      run: (phase, steps) => each.call('run', phase, steps),
      report: () => each.call('report'),
      stop: () => each.call('stop'),
    }))
    const program = generate(seed, [...LIGHT_ACTS, ...(seed % 3 === 0 ? heavyActs : LIGHT_ACTS)])
    expect((await execute(program, runners, sleep)).slice(0, 10)).toEqual([])
  }
}

slowIt('the generated pub/sub programs pass the checker on Redis', async () => {
  const [server, folder] = [
    await installDebian('redis-server'),
    await installNpm('ioredis', 'ioredis@6.2.0'),
  ]
  await startServer([server, '--save', '', '--bind', '127.0.0.1', '--port', '6390'], 6390)
  const starting = Array.from({ length: PROCESSES }, (_, number) =>
    startProgram(PROCESS, { node, args: [`${number}`, folder, 'redis://127.0.0.1:6390'] }),
  )
  await expectRight(await Promise.all(starting), HEAVY_ACTS)
})

it('the generated pub/sub programs pass the checker when hearsay runs on three hosts with a gossip key', async () => {
  const network = await createNetwork()
  const starting = network
    .publish(network.hosts(PROCESSES))
    .map((host, number) => startProgram(PROCESS, { node, host, args: [`${number}`] }))
  await expectRight(await Promise.all(starting), [...HEAVY_ACTS, 'flood'])
})
