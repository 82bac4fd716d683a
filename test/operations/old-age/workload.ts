import { createHash } from 'node:crypto'
import { until } from '../../support/index.ts'
import type { Answer, Backend, Call } from '../store/clients.ts'

export const KEYS = ['in order', 'at random', 'from the same few'] as const
export const ENDS = ['deleted', 'expired', 'overwritten', 'never there'] as const

export interface Shape {
  readonly keys: (typeof KEYS)[number]
  /** With `never there`, values are overwritten, and each write also deletes a key that is absent. */
  readonly end: (typeof ENDS)[number]
  readonly valueBytes: number
  readonly limitBytes: number
  /** The total size of the keys that exist at one time, unless they are the same few. */
  readonly liveBytes: number
}

interface Written {
  readonly value: string
  readonly version: string
}

export const CLIENTS = 16
const FEW = 16
const TTL_MS = 300
/** What an entry counts against the limit besides its value. */
const ENTRY_BYTES = 130

/**
 * Clients that keep a store at a constant size. Each key that is alive has a slot, and a round
 * replaces the key or the value of every slot. A slot always uses the same agent.
 */
export class Workload {
  /** The keys that the clients have written, and that were not deleted and did not expire. */
  readonly expected = new Map<string, Written>()
  writes = 0
  private readonly shape: Shape
  private readonly backends: readonly Backend[]
  private readonly slots: (string | undefined)[]

  constructor(shape: Shape, backends: readonly Backend[]) {
    this.shape = shape
    this.backends = backends
    const count = Math.floor(shape.liveBytes / (shape.valueBytes + ENTRY_BYTES))
    this.slots = Array.from({ length: shape.keys === 'from the same few' ? FEW : count })
  }

  /** Writes whole rounds until all writes so far add up to this size, as the store counts it. */
  async writeUpTo(bytes: number): Promise<void> {
    const { valueBytes, end } = this.shape
    const goal = bytes / (valueBytes + ENTRY_BYTES)
    while (this.writes < goal) {
      await this.round(end === 'expired' ? `?ttl=${TTL_MS}ms` : '')
      // The same few keys have too many rounds to wait after each.
      if (this.slots.length === FEW) continue
      // Clients could outrun the replication, and each agent would then store only its own keys.
      await untilEachHas(this.backends, end === 'expired' ? 0 : this.slots.length)
    }
    if (this.isKeyKept) await this.untilReplicated()
  }

  /** Writes a last round of keys that stay. */
  finish(): Promise<void> {
    return this.round('')
  }

  private get isKeyKept(): boolean {
    return this.shape.end === 'overwritten' || this.shape.end === 'never there'
  }

  /**
   * Waits until each agent has the latest values. The number of keys does not show that, and values
   * that are still in transit would count as growth of the heap.
   */
  private async untilReplicated(): Promise<void> {
    for (const [key, { value }] of [...this.expected].slice(-CLIENTS)) {
      for (const backend of this.backends) {
        const has = async (): Promise<boolean> =>
          (await backend.send({ path: `/v1/kv/${key}` })).body === value
        await until(`the latest value of ${key} on each agent`, has)
      }
    }
  }

  private async round(query: string): Promise<void> {
    let next = 0
    const client = async (): Promise<void> => {
      while (next < this.slots.length) await this.replace(next++, query)
    }
    await Promise.all(Array.from({ length: CLIENTS }, client))
  }

  private async replace(slot: number, query: string): Promise<void> {
    const { end, valueBytes } = this.shape
    const backend = this.backends[slot % this.backends.length]
    const number = this.writes++
    const old = this.slots[slot]
    const name = this.nameOf(number, slot)
    const key = this.isKeyKept ? (old ?? name) : name
    if (old !== undefined) this.expected.delete(old)
    if (end === 'deleted' && old !== undefined) {
      await send(backend, { method: 'DELETE', path: `/v1/kv/${old}` }, 200)
    }
    if (end === 'never there') {
      await send(backend, { method: 'DELETE', path: `/v1/kv/absent/${name}` }, 404)
    }
    const value = String(number).padEnd(valueBytes, '.')
    const put: Call = { method: 'PUT', path: `/v1/kv/${key}${query}`, body: value }
    const { version } = JSON.parse((await send(backend, put, 200)).body) as { version: string }
    this.slots[slot] = key
    this.expected.set(key, { value, version })
  }

  private nameOf(number: number, slot: number): string {
    const { keys } = this.shape
    if (keys === 'in order') return `events/${String(number).padStart(8, '0')}`
    if (keys === 'from the same few') return `events/${slot}`
    return `events/${createHash('md5').update(String(number)).digest('hex').slice(0, 12)}`
  }
}

/** Waits until each agent has exactly this many keys. */
export async function untilEachHas(backends: readonly Backend[], count: number): Promise<void> {
  const keysOf = async (backend: Backend): Promise<number> =>
    (JSON.parse((await backend.send({ path: '/v1/stats' })).body) as { kv: { keys: number } }).kv
      .keys
  let counts: number[] = []
  await until(
    () => `${count} keys on each agent, not ${counts.join(' and ')}`,
    async () => {
      counts = await Promise.all(backends.map(keysOf))
      return counts.every((each) => each === count)
    },
  )
}

/** Tombstones may fill the store until they are old enough to go, so the client waits for that. */
async function send(backend: Backend, call: Call, status: number): Promise<Answer> {
  const answer = await until(`room in the store for ${call.path}`, async () => {
    const attempt = await backend.send(call)
    return !attempt.body.includes('ERR_KV_FULL') && attempt
  })
  if (answer.status === status) return answer
  throw new Error(`${String(call.method)} ${call.path}: ${String(answer.status)} ${answer.body}`)
}
