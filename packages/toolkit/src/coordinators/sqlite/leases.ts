import type { HeldLease, LeaseStore } from '../../leases/store/lease-store.ts'
import { storable } from '../records.ts'
import type { SharedFile, ValuesAt } from './file.ts'

const CLAIM = `INSERT INTO claims VALUES (:app, :name, :holder, :ttl, :now + :ttl)
  ON CONFLICT DO UPDATE SET holder = :holder, ttl = iif(holder = :holder, max(ttl, :ttl), :ttl),
    until = max(until, excluded.until)
  WHERE holder = :holder OR until <= :now - :age RETURNING 1`

/** While the row with the empty name lasts, no lease is granted. No lease has that name. */
const PAUSE = `INSERT INTO leases VALUES (:app, '', NULL, 0, :ttl, :now + :ttl)
  ON CONFLICT DO UPDATE SET ttl = max(ttl, :ttl), until = max(until, excluded.until)`

// Tokens are derived from the clock, so that they keep growing after the file was deleted.
const ACQUIRE = `INSERT INTO leases
  SELECT :app, value ->> 0, value ->> 1, max(:now * 1000, token_floor + 1), :ttl, :now + :ttl
  FROM json_each(:rows), sweep
  WHERE NOT EXISTS (SELECT 1 FROM leases WHERE app = :app AND name = '' AND until > :now)
  ON CONFLICT DO UPDATE SET holder = excluded.holder, ttl = :ttl, until = max(until, excluded.until),
    token = iif(holder IS excluded.holder, token, max(token + 1, excluded.token))
  WHERE holder IS NULL OR holder = excluded.holder OR until <= :now RETURNING name, token`

const IS_HELD = `app = :app AND (name, holder, token) IN
  (SELECT value ->> 0, value ->> 1, value ->> 2 FROM json_each(:rows))`
const RENEW = `UPDATE leases SET until = max(until, :now + :ttl) WHERE ${IS_HELD}
  RETURNING name, holder, token`
const RELEASE = `UPDATE leases SET holder = NULL, until = :now WHERE ${IS_HELD}`

interface LeaseRow {
  readonly name: string
  readonly holder: string
  readonly token: number
}

/** The statement that holds back all grants while the leases of a former file may be in use. */
export function pauseOf(app: string, ttl: number): [sql: string, values: ValuesAt] {
  return [PAUSE, (now) => ({ app, ttl, now })]
}

export function leasesOf(file: SharedFile, app: string, ttl: number): LeaseStore {
  const releaseAll = async (leases: readonly HeldLease[], signal: AbortSignal): Promise<void> => {
    const rows = JSON.stringify(leases.map(keyOf))
    await file.run(RELEASE, (now) => ({ app, rows, now }), signal)
  }
  return storable({
    leaseMs: ttl,
    async claim({ name, holder, ttlMs, ageMs }, signal) {
      const ttl = Math.ceil(ttlMs)
      let calledAt: number | undefined
      const values: ValuesAt = (now) => {
        calledAt ??= now - ageMs
        return { app, name, holder, ttl, now, age: Math.max(ageMs, now - calledAt) }
      }
      if ((await file.run(CLAIM, values, signal)).length === 0) return false
      await file.sync()
      return true
    },
    async acquire(requests, signal) {
      const wanted = requests.map(({ name, holder }) => [name, holder])
      const rows = JSON.stringify(wanted)
      const won = await file.run<LeaseRow>(ACQUIRE, (now) => ({ app, rows, ttl, now }), signal)
      const grants = new Map(won.map(({ name, token }) => [name, { token: BigInt(token) }]))
      return wanted.map(([name]) => grants.get(name))
    },
    async renew(leases, signal) {
      const keys = leases.map(keyOf)
      const rows = JSON.stringify(keys)
      const kept = await file.run<LeaseRow>(RENEW, (now) => ({ app, rows, ttl, now }), signal, true)
      const renewed = new Set(
        kept.map(({ name, holder, token }) => [name, holder, token].join('\n')),
      )
      return keys.map((key) => renewed.has(key.join('\n')))
    },
    release: (lease, signal) => releaseAll([lease], signal),
    releaseAll,
  })
}

function keyOf({ name, holder, token }: HeldLease): [string, string, number] {
  return [name, holder, Number(token)]
}
