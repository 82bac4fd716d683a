// One process of an application, whose exports the test calls.

import { once } from 'node:events'
import { type Coordinator, joinCluster, type Lease } from 'hearsay'
import { type KubernetesOptions, kubernetes } from 'hearsay/kubernetes'
import { coordinator as cronCoordinator } from 'hearsay/node-cron'
import { type Client, coordinatorAt, openApplicationClient } from './clients.ts'

export interface ReplicaOptions {
  readonly database?: Parameters<typeof coordinatorAt>
  readonly kubernetes?: KubernetesOptions
  readonly cluster?: object
  readonly clockOffsetMs?: number
}

export type Step = 'before the fence' | 'before the write'

const options = JSON.parse(process.argv[2]) as ReplicaOptions
const realNow = Date.now
let clockOffsetMs = options.clockOffsetMs ?? 0
Date.now = () => realNow() + clockOffsetMs

const coordinator: Coordinator | undefined = options.database
  ? coordinatorAt(...options.database)
  : options.kubernetes && kubernetes(options.kubernetes)
const cluster = await joinCluster({
  ...options.cluster,
  ...(coordinator && { coordinator }),
})
const singletons = new Set<string>()
const heard: unknown[] = []
let atStep: ((step: Step) => Promise<void>) | undefined
let resume = () => {}
cluster.topic('news').subscribe((data) => void heard.push(data))
cluster.handle('name', () => cluster.self.name)

/** It reads before the transaction, whose isolation could otherwise do the work of the lock. */
async function incrementOnce(client: Client, lease: Lease | undefined) {
  const { value } = await client.read()
  await atStep?.('before the fence')
  for (;;) {
    await client.begin()
    if (lease !== undefined) await client.fence(lease)
    await atStep?.('before the write')
    try {
      await client.write(value + 1)
      break
    } catch (error) {
      // Where SQL waits for another writer, MongoDB aborts, and applications repeat the transaction.
      if ((error as { codeName?: string }).codeName !== 'WriteConflict') throw error
    }
  }
  await client.commit()
}

async function keepIncrementing(url: string, isFenced: boolean) {
  let client: Client | undefined
  const work = async (lease: Lease) => {
    try {
      client ??= await openApplicationClient(url)
      await incrementOnce(client, isFenced ? lease : undefined)
    } catch {
      await client?.close()
      client = undefined
    }
  }
  // Failures are expected under faults. The row itself counts what was committed.
  for (;;) await cluster.lock('counter', work).catch(() => undefined)
}

export const members = () => cluster.members.map(({ name }) => name).sort()
export const health = () => cluster.health()
export const claim = (name: string, timeoutMs = 60_000) =>
  cluster.claim(name, { ttlMs: 600_000, timeoutMs })
export const cron = (key: string) => cronCoordinator.shouldRun(key, 600_000)
export const lock = (timeoutMs: number, name = 'lock') =>
  cluster.lock(name, () => 'ran', { timeoutMs }).catch(String)
export const running = () => [...singletons]
export const increment = (url: string, isFenced: boolean) => void keepIncrementing(url, isFenced)
export const proceed = () => resume()

export function singleton(name: string) {
  cluster.singleton(name, async ({ signal }) => {
    singletons.add(name)
    process.send?.({ change: 1, at: Number(process.hrtime.bigint()) })
    await once(signal, 'abort')
    process.send?.({ change: -1, at: Number(process.hrtime.bigint()) })
    singletons.delete(name)
  })
}

export async function share(text: string) {
  await cluster.topic('news').publish(text)
  await cluster.map('map').set('key', text)
  cluster.presence('room').track(text, {})
}

export async function shared(asked: string) {
  return {
    heard,
    value: cluster.map('map').get('key'),
    online: cluster.presence('room').list().length,
    answer: await cluster.ask(asked, 'name', null),
    taken: await cluster.limiter('limit', { limit: 10_000, windowMs: 60_000 }).take('key'),
  }
}

export function setClock(offsetMs: number) {
  clockOffsetMs = offsetMs
}

/** Resolves when this process holds the lock and is at that step. It stays until `proceed`. */
export function stayAt(wanted: Step) {
  return new Promise<void>((arrive) => {
    atStep = async (step) => {
      if (step !== wanted) return
      atStep = undefined
      arrive()
      await new Promise<void>((resolve) => {
        resume = resolve
      })
    }
  })
}
