import type { Resolver } from '@hearsay/memberlist'
import type { Clock } from '../runtime.ts'

/** How long a resolver waits for a name server that does not answer. */
const TIMEOUT_MS = 10_000

/** The name server of a virtual network. */
export class VirtualDns {
  /** The addresses of each name. A name without addresses is unknown, as in Kubernetes. */
  readonly records = new Map<string, Set<string>>()
  /** How long an answer takes. */
  delayMs = 1
  /** While this is set, every query fails with this error code. */
  failure: 'ENOTFOUND' | 'ESERVFAIL' | 'ETIMEOUT' | undefined

  add(name: string, host: string): void {
    this.records.set(name, (this.records.get(name) ?? new Set<string>()).add(host))
  }

  remove(name: string, host: string): void {
    this.records.get(name)?.delete(host)
  }

  resolver(clock: Clock): Resolver {
    return {
      addresses: async (name) => {
        const { failure } = this
        const hosts = [...(this.records.get(name) ?? [])]
        const delayMs = failure === 'ETIMEOUT' ? TIMEOUT_MS : this.delayMs
        await new Promise<void>((resolve) => clock.after(delayMs, resolve))
        if (failure === undefined && hosts.length > 0) return hosts
        throw Object.assign(new Error(`${name} does not resolve`), { code: failure ?? 'ENOTFOUND' })
      },
      services: () => Promise.resolve([]),
    }
  }
}
