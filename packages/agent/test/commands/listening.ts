import { onTestFinished } from 'vitest'
import { HttpServer } from '../../src/daemon/http/server/server.ts'
import { type ApiOptions, apiOf } from '../fakes/api.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'
import { run } from './run.ts'

/** An agent that listens, over a member without a network, and commands that ask it. */
export async function listening(options: ApiOptions = {}) {
  const api = apiOf(options)
  const server = await HttpServer.listen({ host: '127.0.0.1', port: 0 }, api.answer)
  onTestFinished(() => server[Symbol.asyncDispose]())
  const environment = { HEARSAY_HTTP: `127.0.0.1:${server.bound.port}` }
  const ask = (words: readonly string[], stdin?: string | Uint8Array) =>
    run(words, fakeProcessIo({ environment, ...(stdin !== undefined && { stdin }) }))
  const askOnTerminal = (words: readonly string[]) =>
    run(
      words,
      fakeProcessIo({
        environment: { ...environment, NO_COLOR: '1' },
        terminal: { columns: 100, rows: 30 },
      }),
    )
  return { ...api, ask, askOnTerminal, environment, server }
}
