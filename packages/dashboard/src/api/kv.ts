import { type Client, jsonOf } from './client.ts'
import { ApiProblem, isMissingKey } from './problem.ts'
import type { KeyPage } from './types.ts'

export interface KeyValue {
  readonly bytes: Uint8Array
  readonly version: string
  readonly origin: string
  readonly modifiedAt: string | undefined
  readonly expiresAt: string | undefined
}

/** A key's value, or null if the key does not exist. */
export type Stored = KeyValue | null
/** What the user has seen of a key. A write succeeds only if the key is still in this state. */
export type Seen = Pick<KeyValue, 'version'> | null

export interface WriteOptions {
  readonly ttl?: string | undefined
  /** When the key expires, as an ISO time. An alternative to `ttl`. */
  readonly expires?: string | undefined
  /** How many other members must confirm the write. By default, the agent waits for one if it can. */
  readonly acks?: number | undefined
}

/** Reads and writes the key/value store through the agent's HTTP API. */
export class KeyApi {
  private readonly client: Client

  constructor(client: Client) {
    this.client = client
  }

  /** An agent that is still copying lists the keys that it has, and says that more may exist. */
  async list(prefix: string, limit: number, signal?: AbortSignal, after?: string) {
    const query = { prefix, limit: String(limit), ...(after !== undefined && { after }) }
    const headers = { 'hearsay-allow-incomplete': 'true' }
    const response = await this.client.call(address('', query), { headers, signal })
    const isIncomplete = response.headers.has('hearsay-incomplete')
    return { ...(await jsonOf<KeyPage>(response)), isIncomplete }
  }

  /** @param known an earlier result. Its bytes are not transferred again if they are still current */
  async read(key: string, known?: KeyValue, signal?: AbortSignal): Promise<Stored> {
    const headers = known === undefined ? {} : { 'if-none-match': `"${known.version}"` }
    try {
      return await keyValueOf(await this.client.call(address('/', { key }), { headers, signal }))
    } catch (error) {
      if (isMissingKey(error)) return null
      if (known !== undefined && error instanceof ApiProblem && error.status === 304) return known
      throw error
    }
  }

  /**
   * Writes a key, and asks the agent to trace how the write replicates to the other members.
   * @returns the new version
   */
  async write(
    key: string,
    value: Uint8Array<ArrayBuffer>,
    over: Seen,
    options: WriteOptions,
  ): Promise<string> {
    const { acks, expires, ttl } = options
    const query = {
      key,
      trace: '',
      ...(ttl && { ttl }),
      ...(expires && { expires }),
      ...(acks !== undefined && { acks: String(acks) }),
    }
    const { version } = await this.client.json<{ version: string }>(address('/', query), {
      method: 'PUT',
      body: value,
      headers: over === null ? { 'if-none-match': '*' } : ifMatch(over.version),
      timeoutMs: 30_000,
    })
    return version
  }

  async delete(key: string, version: string): Promise<void> {
    await this.client.call(address('/', { key }), { method: 'DELETE', headers: ifMatch(version) })
  }
}

/**
 * Builds a request's URL. The key goes into the query, because `.` and `..` in a path would be
 * resolved as folders.
 */
function address(path: '' | '/', query: Readonly<Record<string, string>>): string {
  return `v1/kv${path}?${new URLSearchParams(query).toString()}`
}

async function keyValueOf(response: Response): Promise<KeyValue> {
  const { headers } = response
  return {
    bytes: new Uint8Array(await response.arrayBuffer()),
    version: headers.get('etag')?.replace(/^(W\/)?"|(-gzip|-br)?"$/g, '') ?? '',
    origin: decodeURIComponent(headers.get('hearsay-origin') ?? ''),
    modifiedAt: headers.get('hearsay-modified-at') ?? undefined,
    expiresAt: headers.get('hearsay-expires-at') ?? undefined,
  }
}

function ifMatch(version: string): Record<string, string> {
  return { 'if-match': `"${version}"` }
}
