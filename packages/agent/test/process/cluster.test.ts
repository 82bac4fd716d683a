// @module-tag slow
// @module-tag all-only

import { describe, expect, test } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import type { SharedKey } from '../../src/cli/demo/shared-keys.ts'
import { Hearsay, isRunning } from './hearsay.ts'

interface Agents {
  readonly agents: readonly { readonly name: string; readonly pid: number; readonly http: string }[]
}

const words = [
  'cluster',
  '--nodes',
  '3',
  '--set',
  'probeIntervalMs=300',
  '--set',
  'probeTimeoutMs=250',
]

async function until(isTrue: () => boolean): Promise<void> {
  while (!isTrue()) await new Promise((resolve) => setTimeout(resolve, 20))
}

describe('hearsay cluster', () => {
  test('starts agents that see each other, reports a killed agent, and stops all agents on SIGINT', async () => {
    const cluster = new Hearsay(...words)
    const { agents } = (await cluster.event('ready')) as unknown as Agents
    expect(agents.map(({ name }) => name)).toEqual(['node-1', 'node-2', 'node-3'])
    const [first, second] = agents
    const response = await fetch(`http://${first?.http ?? ''}/v1/members`)
    expect(((await response.json()) as object[]).length).toBe(3)
    await cluster.narrated(`Dashboard  http://${first?.http ?? ''}/`)
    expect(cluster.stderr.match(/\d of \d/g)).toEqual(['2 of 2', '2 of 2', '2 of 2'])
    const shared = (await cluster.event('shared')) as unknown as SharedKey
    expect(shared).toMatchObject({ key: 'greeting', writtenOn: 'node-1' })
    expect(shared.readOn.map(({ name }) => name)).toEqual(['node-2', 'node-3'])
    await expect
      .poll(() => cluster.events.filter(({ event }) => event === ('heard' as 'ready')))
      .toMatchObject(agents.map(() => ({ from: 'node-1', data: 'hello, everyone' })))
    needs('signals')
    await cluster.narrated(`kill -9 ${agents[2]?.pid ?? ''}`)
    await cluster.narrated('agent --profile local')

    process.kill(second?.pid ?? 0, 'SIGKILL')
    const failed = await cluster.event('fail')
    expect(failed.member).toMatchObject({ name: 'node-2', state: 'failed' })
    expect(cluster.events).toContainEqual(
      expect.objectContaining({ event: 'exited', name: 'node-2', signal: 'SIGKILL' }),
    )

    cluster.signal('SIGINT')
    expect(await cluster.ended).toBe(0)
    expect(agents.filter(({ pid }) => isRunning(pid))).toEqual([])
  })

  test('leaves no agent running when the command itself is killed', async () => {
    const cluster = new Hearsay(...words)
    const { agents } = (await cluster.event('ready')) as unknown as Agents
    cluster.signal('SIGKILL')
    await until(() => agents.every(({ pid }) => !isRunning(pid)))
  })
})
