import { setTimeout as sleep } from 'node:timers/promises'
import type { Evidence, Found } from './evidence.ts'
import { contentOf, type Ledger, lineOf } from './ledger.ts'
import type { Member } from './world/member.ts'
import type { World } from './world/world.ts'

/** How long members may take, once all faults are over, to be one cluster with one state again. */
const PATIENCE_MS = 60_000

/** Waits until all members see each other and hold the same. @returns what is still missing */
export async function settle({ members }: World): Promise<string[]> {
  const deadline = Date.now() + PATIENCE_MS
  for (;;) {
    const missing = (await Promise.all(members.map((each) => missingAt(each, members)))).flat()
    if (missing.length === 0 && (await areEqual(members))) return []
    // What the replicas do not agree about is told by a checker.
    if (Date.now() > deadline) return missing
    await sleep(500)
  }
}

/** Waits until all members are ready and see each other. @returns what is still missing */
export async function untilWhole({ members }: World): Promise<string[]> {
  const deadline = Date.now() + PATIENCE_MS
  for (;;) {
    const missing = (await Promise.all(members.map((each) => missingAt(each, members)))).flat()
    if (missing.length === 0 || Date.now() > deadline) return missing
    await sleep(200)
  }
}

async function missingAt({ name, api }: Member, members: readonly Member[]): Promise<string[]> {
  const seen = await api.members()
  if (seen === undefined) return [`${name} does not answer`]
  const { status, body } = await api.call('GET', '/readyz', 5_000)
  const complaints =
    status === 200 ? [] : [`${name} is not ready: ${status} ${body.toString().trim()}`]
  for (const other of members) {
    const state = seen.find((each) => each.name === other.name)?.state ?? 'unknown'
    if (state !== 'alive') complaints.push(`${other.name} runs, and is ${state} for ${name}`)
  }
  return complaints
}

async function areEqual(members: readonly Member[]): Promise<boolean> {
  const held = await Promise.all(
    members.map(async ({ api }) => JSON.stringify([...((await api.versions()) ?? [])])),
  )
  return held.every((each) => each === held[0])
}

/** After all faults each member takes a write again that all others confirm. @returns where not */
export async function writeLast({ members, ledger }: World): Promise<string[]> {
  const complaints = members.map(async ({ name, api }) => {
    const deadline = Date.now() + PATIENCE_MS
    for (;;) {
      const key = `last/${name}`
      const line = ledger.begin({ key, member: name, isDelete: false, ttlMs: 0 })
      const path = `/v1/kv/${key}?acks=${members.length - 1}&timeout=5s`
      const answer = await api.call('PUT', path, 10_000, contentOf(line, 100))
      ledger.answered(line, answer)
      if (answer.status === 200) return []
      if (Date.now() > deadline) {
        return [
          `${name} takes no write that all confirm: ${answer.status} ${answer.body.toString().trim()}`,
        ]
      }
      await sleep(500)
    }
  })
  return (await Promise.all(complaints)).flat()
}

/** Everything that every member has. Each version is read once, at one of those that have it. */
export async function readReplicas({ members, ledger }: World): Promise<Evidence['replicas']> {
  const held = await Promise.all(members.map(({ api }) => api.versions()))
  const lines = new Map<string, number | undefined>()
  const replicas = new Map<string, Map<string, Found>>()
  for (const [index, { name }] of members.entries()) {
    const replica = new Map<string, Found>()
    for (const [key, version] of held[index] ?? []) {
      const id = `${key} ${version}`
      // Another one each time, so that the bytes of all replicas are looked at.
      const first = lines.size % members.length
      const readers = [...members.slice(first), ...members.slice(0, first)]
      if (!lines.has(id)) lines.set(id, await readLine(key, version, readers, ledger))
      const line = lines.get(id)
      replica.set(key, { version, line })
    }
    replicas.set(name, replica)
  }
  return replicas
}

/** @returns as in `Found` */
async function readLine(
  key: string,
  version: string,
  readers: readonly Member[],
  { lines }: Ledger,
): Promise<number | undefined> {
  for (const { api } of readers) {
    const answer = await api.call('GET', `/v1/kv/${key}`, 5_000)
    if (answer.version !== version) continue
    const line = lines[lineOf(answer.body) - 1]
    const isWhole = line !== undefined && contentOf(line, answer.body.length).equals(answer.body)
    return isWhole ? line.id : 0
  }
  return undefined
}
