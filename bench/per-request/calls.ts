export const REPLICAS = 3

/** What a request does, and its row in the table. */
export const calls = {
  nothing: 'No call',
  publish: 'One `publish`, to one of 1,000 topics',
  take: 'One `take` from a limiter',
  ask: 'One `ask` (in Redis: `GET`)',
  lock: 'One free `lock` (in Redis: `SET NX` and a release)',
  reserved: 'One `take` with `exact: false`, on one of 50 busy keys',
} as const

export type Call = keyof typeof calls

/** Where a replica listens. */
export interface About {
  readonly httpPort: number
  /** 0 for Redis's clients. */
  readonly gossipPort: number
}
