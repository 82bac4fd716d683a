import type { Client } from './client.ts'
import type { KeyPage } from './types.ts'

export interface KeyValue {
  readonly bytes: Uint8Array
  readonly version: string
  readonly origin: string
  readonly modifiedAt: string | undefined
  readonly expiresAt: string | undefined
}

export interface WriteOptions {
  /** Write only if the key has this version. With null, write only if the key does not exist. */
  readonly ifVersion?: string | null | undefined
  readonly ttl?: string | undefined
  /** When the key expires, as an ISO time. An alternative to `ttl`. */
  readonly expires?: string | undefined
  /** How many other members must confirm the write before the agent replies. */
  readonly acks?: number | undefined
}

/** Reads and writes the key/value store through the agent's HTTP API. */
export class KeyApi {
  private readonly client: Client

  constructor(client: Client) {
    this.client = client
  }

  list(prefix: string, limit: number, signal?: AbortSignal, after?: string): Promise<KeyPage> {
    const query = { prefix, limit: String(limit), ...(after !== undefined && { after }) }
    return this.client.json<KeyPage>(address('', query), { signal })
  }

  /** Returns a key's version without reading its value, or undefined if the key does not exist. */
  async version(key: string, signal?: AbortSignal): Promise<string | undefined> {
    const [first] = (await this.list(key, 1, signal)).entries
    return first?.key === key ? first.version : undefined
  }

  async read(key: string, signal?: AbortSignal): Promise<KeyValue> {
    const response = await this.client.call(address('/', { key }), { signal })
    const { headers } = response
    return {
      bytes: new Uint8Array(await response.arrayBuffer()),
      version: versionOf(response) ?? '',
      origin: decodeURIComponent(headers.get('hearsay-origin') ?? ''),
      modifiedAt: headers.get('hearsay-modified-at') ?? undefined,
      expiresAt: headers.get('hearsay-expires-at') ?? undefined,
    }
  }

  /**
   * Writes a key, and asks the agent to trace how the write replicates to the other members.
   * @returns the new version
   */
  async write(key: string, value: Uint8Array<ArrayBuffer>, options: WriteOptions): Promise<string> {
    const { acks, expires, ttl } = options
    const query = {
      key,
      trace: '',
      ...(ttl && { ttl }),
      ...(expires && { expires }),
      ...(acks && { acks: String(acks) }),
    }
    const { version } = await this.client.json<{ version: string }>(address('/', query), {
      method: 'PUT',
      body: value,
      headers: conditions(options.ifVersion),
      timeoutMs: 30_000,
    })
    return version
  }

  async delete(key: string): Promise<void> {
    await this.client.call(address('/', { key }), { method: 'DELETE' })
  }
}

/**
 * Builds a request's URL. The key goes into the query, because `.` and `..` in a path would be
 * resolved as folders.
 */
function address(path: '' | '/', query: Readonly<Record<string, string>>): string {
  return `v1/kv${path}?${new URLSearchParams(query).toString()}`
}

function versionOf({ headers }: Response): string | undefined {
  return headers.get('etag')?.replace(/^(W\/)?"|"$/g, '')
}

function conditions(ifVersion: string | null | undefined): Record<string, string> {
  if (ifVersion === undefined) return {}
  return ifVersion === null ? { 'if-none-match': '*' } : { 'if-match': `"${ifVersion}"` }
}
