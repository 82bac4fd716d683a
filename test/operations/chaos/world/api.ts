import type { KvListJson } from '../../../../packages/agent/src/contract/kv-schemas.ts'
import type { MemberJson } from '../../../../packages/agent/src/contract/schemas.ts'

/** An answer, or how it came that there is none. */
export interface Answer {
  /** 0 when there was no answer. */
  readonly status: number
  readonly version: string | undefined
  readonly body: Buffer
}

const nothing: Answer = { status: 0, version: undefined, body: Buffer.alloc(0) }

/** The HTTP API of one agent, wherever it is now. */
export class Api {
  readonly token = 'chaos'
  private readonly origin: () => string

  constructor(origin: () => string) {
    this.origin = origin
  }

  async call(method: string, path: string, timeoutMs: number, value?: Uint8Array): Promise<Answer> {
    try {
      const response = await fetch(`${this.origin()}${path}`, {
        method,
        headers: { authorization: `Bearer ${this.token}` },
        signal: AbortSignal.timeout(timeoutMs),
        ...(value !== undefined && { body: new Uint8Array(value) }),
      })
      const body = Buffer.from(await response.arrayBuffer())
      const version = response.headers.get('etag')?.replaceAll('"', '')
      return { status: response.status, version, body }
    } catch {
      return nothing
    }
  }

  /** What it answers there as JSON; undefined when it does not. */
  async json<Shape>(path: string): Promise<Shape | undefined> {
    const { status, body } = await this.call('GET', path, 5_000)
    return status === 200 ? (JSON.parse(body.toString()) as Shape) : undefined
  }

  members(): Promise<readonly MemberJson[] | undefined> {
    return this.json('/v1/members')
  }

  /** The version of every key that it has. */
  async versions(): Promise<Map<string, string> | undefined> {
    const versions = new Map<string, string>()
    let after = ''
    for (;;) {
      const page = await this.json<KvListJson>(`/v1/kv?limit=1000${after}`)
      if (page === undefined) return undefined
      for (const { key, version } of page.entries) versions.set(key, version)
      if (page.next === undefined) return versions
      after = `&after=${encodeURIComponent(page.next)}`
    }
  }
}
