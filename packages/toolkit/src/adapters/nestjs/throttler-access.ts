import { createHash } from 'node:crypto'
import { type LimitAccess, strictest, windowState } from '../../diagnostics/limit-access.ts'
import { fitName } from '../support/names.ts'
import type { HitLog } from './hit-log.ts'

/** The part of Nest's `ModulesContainer` that we use. */
export interface Modules {
  values(): Iterable<{ readonly controllers: ReadonlyMap<unknown, { readonly metatype: unknown }> }>
}

/** The Nest modules of the application that uses each cluster. */
export const modulesByCluster = new WeakMap<object, Modules>()

const MAX_KEY_BYTES = 128

/**
 * The key under which hits are counted. It is sent to other processes, so its format must not
 * change.
 */
export function hitKey(throttler: string, key: string): string {
  return fitName(`${throttler}\n${key}`, MAX_KEY_BYTES)
}

/**
 * Lets the command `hearsay limit` read and reset a client's hits. Nest counts them separately for
 * each route, under a hash of the route, the throttler's name and the client.
 */
export class ThrottlerAccess {
  modules: Modules | undefined
  private readonly limits: LimitAccess
  private readonly logs: readonly HitLog[]
  private readonly forget: (key: string) => void

  /** @param forget drops the state that this process keeps for a key outside the hit logs */
  constructor(limits: LimitAccess, logs: readonly HitLog[], forget: (key: string) => void) {
    this.forget = forget
    this.limits = limits
    this.logs = logs
  }

  /**
   * Registers the throttler whose name is at the start of the key. Other processes may send us hits
   * to count for a throttler that this process has not used itself yet.
   */
  addOf(key: string): void {
    const end = key.indexOf('\n')
    if (end >= 0) this.add(key.slice(0, end))
  }

  add(name: string): void {
    const id = `throttler:${name}`
    if (this.limits.has(id)) return
    const each = <Result>(client: string, visit: (log: HitLog, key: string) => Result): Result[] =>
      this.keysOf(name, client).flatMap((key) => this.logs.map((log) => visit(log, key)))
    this.limits.add(id, {
      name,
      read: (client) => {
        const states = each(client, (log, key) => log.stateOf(key))
        const unused = { ...windowState(0, undefined, 0), allowed: true }
        return strictest(states.filter((state) => state !== undefined)) ?? unused
      },
      reset: (client) =>
        each(client, (log, key) => {
          log.delete(key)
          this.forget(key)
        }),
    })
  }

  /**
   * Returns all keys under which a client may be counted. `client` may be a tracker such as an IP
   * address, the text that Nest hashes, or the hash itself.
   */
  private keysOf(name: string, client: string): string[] {
    const texts = [client, ...this.routes().map((route) => `${route}-${name}-${client}`)]
    const hashes = texts.map((text) => createHash('sha256').update(text).digest('hex'))
    return [client, ...hashes].map((key) => hitKey(name, key))
  }

  /** Every method of every controller, as `Class-method`. */
  private routes(): string[] {
    const routes: string[] = []
    for (const { controllers } of this.modules?.values() ?? []) {
      for (const { metatype } of controllers.values()) {
        if (typeof metatype !== 'function') continue
        let prototype = metatype.prototype as object | null
        for (
          ;
          prototype && prototype !== Object.prototype;
          prototype = Reflect.getPrototypeOf(prototype)
        ) {
          for (const method of Object.getOwnPropertyNames(prototype))
            routes.push(`${metatype.name}-${method}`)
        }
      }
    }
    return routes
  }
}
