import type { History } from './epochs.ts'
import type { Bodies, Message } from './messages.ts'

export type Check = (value: unknown) => boolean

export const text: Check = (value) => typeof value === 'string'
export const number: Check = Number.isFinite
export const integer: Check = Number.isSafeInteger
const flag: Check = (value) => typeof value === 'boolean'

export function optional(check: Check): Check {
  return (value) => value === undefined || check(value)
}

export function list(check: Check): Check {
  return (value) => Array.isArray(value) && value.every(check)
}

export function tuple(...checks: Check[]): Check {
  return (value) => Array.isArray(value) && checks.every((check, index) => check(value[index]))
}

export function fields(checks: Readonly<Record<string, Check>>): Check {
  const entries = Object.entries(checks)
  return (value) => {
    if (typeof value !== 'object' || value === null) return false
    for (const [name, check] of entries) {
      if (!check((value as Record<string, unknown>)[name])) return false
    }
    return true
  }
}

const epoch = fields({
  number: integer,
  acceptors: (value) => list(text)(value) && (value as unknown[]).length > 0,
  minimum: integer,
  lineage: integer,
})
const history = fields({ open: list(epoch), current: integer, established: integer })
const claim = tuple(text, number, text, integer, text, integer)
const known = list(tuple(text, integer))
const leases = list(tuple(text, integer, integer))
const owners = list(tuple(text, number, leases))
const snapshot = fields({ owners, highestToken: integer, holdMs: number, incompleteMs: number })
const chain = fields({
  epoch: integer,
  client: text,
  quorum: integer,
  voters: list(integer),
  route: list(integer),
})
const request = { name: text, owner: text, ticket: integer }
const term = { stamp: number, leaseMs: number }

const bodies: { [Type in keyof Bodies]: Record<keyof Bodies[Type], Check> } = {
  acquire: { ...request, ...term, waitedMs: number, floor: integer, isRetry: flag },
  grant: { ...request, ...term, token: integer, chain },
  refuse: { owner: text, ticket: integer, isFull: flag },
  release: request,
  check: { leases },
  held: { name: text, ticket: integer },
  renew: { epoch: integer, ...term },
  renewed: { epoch: integer, stamp: number, isDoubtful: optional(flag) },
  claim: { key: text, holder: text, ttlMs: number, ageMs: number, stamp: number, isRetry: flag },
  decision: { caller: text, stamp: number, claim, chain },
  full: { caller: text, key: text },
  install: { epoch, history, snapshot },
  installed: { epoch: integer },
  forget: { epoch: integer, leases },
  expire: { epoch: integer, stamp: number, owners: list(text) },
  expired: { epoch: integer, stamp: number, owners },
  collect: { round: integer, isForced: flag, history, proposal: optional(epoch) },
  state: {
    round: integer,
    history,
    objects: flag,
    isDoubtful: flag,
    left: list(text),
    failed: optional(list(text)),
    end: integer,
    sealed: optional(
      fields({ installed: integer, isLeader: flag, snapshot, leaseMs: number, held: leases }),
    ),
  },
  news: { history },
  offer: { end: integer },
  pull: { cursor: integer, known },
  page: {
    after: integer,
    cursor: integer,
    claims: list(claim),
    isLast: flag,
    known,
    tokens: optional(list(tuple(text, integer))),
  },
  copied: { cursor: integer },
}
const checks = new Map<unknown, Check>(
  Object.entries(bodies).map(([type, each]) => [type, fields(each)]),
)

export function isMessage(value: unknown): value is Message {
  return checks.get((value as Partial<Message> | null | undefined)?.type)?.(value) ?? false
}

export const isHistory = history as (value: unknown) => value is History
