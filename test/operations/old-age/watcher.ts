import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { createInterface } from 'node:readline'
import { defer } from '../../support/index.ts'

export interface Watcher {
  /** The version of each key, according to the events so far. */
  readonly versions: ReadonlyMap<string, string>
  readonly isConnected: () => boolean
}

interface Change {
  readonly type?: string
  readonly key: string
  readonly version: string
}

/** Watches all keys of an agent over one connection, which is never opened again. */
export async function watchAll(url: string): Promise<Watcher> {
  const request = get(`${url}/v1/kv?watch&since=0`).on('error', () => undefined)
  defer(() => request.destroy())
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  const versions = new Map<string, string>()
  createInterface({ input: response })
    .on('error', () => undefined)
    .on('line', (line) => {
      if (!line.startsWith('data: ')) return
      const { type, key, version } = JSON.parse(line.slice('data: '.length)) as Change
      if (type === 'reset') versions.clear()
      else if (type === 'put') versions.set(key, version)
      else versions.delete(key)
    })
  return { versions, isConnected: () => !response.destroyed }
}
