// Clients behind a load balancer, which know nothing but their own requests and the answers.
import { Agent, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { defer, until } from '../../support/index.ts'

export interface Call {
  readonly method?: 'PUT' | 'DELETE'
  readonly path: string
  readonly body?: string
}

export interface Answer {
  readonly status: number | undefined
  readonly body: string
}

/** What a client has last asked for, by key. A key that is to be gone has undefined. */
export type Asked = Map<string, string | undefined>

/** An agent or a Go program, as a load balancer sees it. */
export class Backend {
  readonly url: string
  isDraining = false
  private requests = 0
  // With a timeout, Node closes an idle connection before the server does.
  private readonly agent = new Agent({ keepAlive: true, timeout: 2_000 })

  constructor(url: string) {
    this.url = url
    defer(() => this.agent.destroy())
  }

  /** `fetch` is so slow that a write would usually have spread before the next request. */
  send({ method, path, body }: Call): Promise<Answer> {
    this.requests++
    return new Promise<Answer>((resolve, reject) => {
      request(this.url + path, { method, agent: this.agent }, (response) => {
        text(response).then((all) => resolve({ status: response.statusCode, body: all }), reject)
      })
        .on('error', reject)
        .end(body)
    }).finally(() => this.requests--)
  }

  async drain(): Promise<void> {
    this.isDraining = true
    await until('its requests to end', () => this.requests === 0)
  }
}

/** Returns a function that gives the next backend in turn. The list may change meanwhile. */
export function roundRobin(backends: readonly Backend[], first: number): () => Backend {
  let turn = first
  return function next(): Backend {
    const backend = backends[turn++ % backends.length]
    return backend.isDraining ? next() : backend
  }
}

/** Waits until one whole reading of every key at every backend equals what the clients asked for. */
export async function expectAsAsked(
  backends: readonly Backend[],
  clients: readonly Asked[],
  read: (backend: Backend, key: string) => Promise<string | undefined>,
): Promise<void> {
  let wrong: string[] = []
  const compare = async (asked: Asked): Promise<void> => {
    for (const [key, value] of asked) {
      for (const backend of backends) {
        const found = await read(backend, key)
        if (found === value) continue
        wrong.push(`${backend.url} has ${brief(found)} for ${key}, not ${brief(value)}`)
      }
    }
  }
  await until(
    () => [`${wrong.length} readings differ`, ...wrong.slice(0, 5)].join('\n'),
    async () => {
      wrong = []
      await Promise.all(clients.map(compare))
      return wrong.length === 0
    },
    60_000,
  )
}

function brief(value: string | undefined): string {
  return value === undefined ? 'nothing' : `"${value.slice(0, 20).trim()}" (${value.length} bytes)`
}
