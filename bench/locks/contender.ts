// One process that takes the same lock again and again.
import { createRequire } from 'node:module'
import { setTimeout as delay } from 'node:timers/promises'
import pg from 'pg'
import { serve } from '../support/child.mjs'
import { HOST, joinWithKey } from '../support/keyed-cluster.ts'
import { Chain } from './chain.ts'

export interface Turns {
  /** When each turn began, in milliseconds of the machine's monotonic clock. */
  readonly times: number[]
  readonly longestWaitMs: number
}

interface Round {
  readonly forMs: number
  readonly holdMs: number
  readonly retryMs: number
}

type Lock = (work: () => Promise<void>, retryMs: number) => Promise<unknown>
type MutexClass = new (...given: unknown[]) => Record<'acquire' | 'release', () => Promise<void>>

const now = (): number => Number(process.hrtime.bigint()) / 1e6
const [kind, target] = process.argv.slice(2)

function redisLock(): Lock {
  const require = createRequire(new URL('../../.cache/bench/peers/', import.meta.url))
  const { Redis } = require('ioredis') as { Redis: new (options: object) => object }
  const { Mutex } = require('redis-semaphore') as { Mutex: MutexClass }
  const redis = new Redis({ host: HOST, port: Number(target) })
  return async (work, retryInterval) => {
    const mutex = new Mutex(redis, 'lock', { retryInterval, acquireTimeout: 600_000 })
    await mutex.acquire()
    await work()
    await mutex.release()
  }
}

/** The two statements of a lease with a token that a fence can use, on a row that exists. */
async function sqlLock(): Promise<Lock> {
  const client = new pg.Client(target)
  await client.connect()
  await client.query(`
    CREATE TABLE bare (name text PRIMARY KEY, holder text, token bigint, expires timestamptz);
    INSERT INTO bare VALUES ('lock', NULL, 0, '-infinity')`)
  return async (work) => {
    const { rows } = await client.query<{ token: string }>(
      `UPDATE bare SET holder = $2, token = token + 1, expires = clock_timestamp() + interval '8 s'
      WHERE name = (SELECT name FROM bare WHERE name = $1 AND expires < clock_timestamp()
        FOR UPDATE SKIP LOCKED) RETURNING token`,
      ['lock', 'holder'],
    )
    await work()
    const release = "UPDATE bare SET expires = '-infinity' WHERE name = $1 AND token = $2"
    await client.query(release, ['lock', rows[0].token])
  }
}

async function contend(lock: Lock, { forMs, holdMs, retryMs }: Round): Promise<Turns> {
  const times: number[] = []
  let longestWaitMs = 0
  for (const endAt = now() + forMs; now() < endAt; ) {
    const askedAt = now()
    await lock(async () => {
      if (now() < endAt) times.push(now())
      longestWaitMs = Math.max(longestWaitMs, now() - askedAt)
      if (holdMs > 0) await delay(holdMs)
    }, retryMs)
  }
  return { times, longestWaitMs }
}

function offer(lock: Lock, port?: number, more = {}): void {
  serve({ contend: (round: Round) => contend(lock, round), ...more }, port)
}

if (kind === 'redis') offer(redisLock())
else if (kind === 'sql') offer(await sqlLock())
else if (kind === 'chain') {
  const chain = new Chain()
  await chain.listen()
  const meet = ({ voters }: Pick<Chain, 'voters'>): unknown => (chain.voters = voters)
  offer((work) => chain.lock(work), chain.port, { meet })
} else {
  const cluster = await joinWithKey(Number(target))
  offer((work) => cluster.lock('lock', work), cluster.self.port)
}
