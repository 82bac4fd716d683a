import { once } from 'node:events'
import { type IncomingMessage, request, type ServerResponse } from 'node:http'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { HttpServer } from '../../src/daemon/http/server/server.ts'
import { apiOf, description } from '../fakes/api.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'

ignoreStalls()

type Api = ReturnType<typeof apiOf>

/** A request with a body, and where to find the value that its route has received. */
interface Sample {
  readonly path: string
  readonly body: string
  readonly before?: (api: Api) => unknown
  readonly received: (api: Api) => unknown
  readonly expected: unknown
}

const key = 'AQEBAQEBAQEBAQEBAQEBAQ=='
// Every beginning of a number is valid JSON, so a route would accept a cut one.
const number = { body: '1234', expected: 1234 }
const isHex = (text: string) => /^[\da-f]+$/.test(text)
const bytes = {
  body: 'aé€',
  expected: 'aé€',
  received: ({ list }: Api) => Buffer.from(list.asked.pop().find(isHex), 'hex').toString(),
}
const keyCount = ({ list }: Api) => list.keyring.keys.length

const samples: Readonly<Record<string, Sample>> = {
  'post /v1/members/{name}/messages': { path: '/v1/members/bob/messages', ...bytes },
  'put /v1/self/meta': { path: '/v1/self/meta', ...bytes },
  'post /v1/broadcast': { path: '/v1/broadcast', ...bytes },
  'post /v1/join': {
    path: '/v1/join',
    body: '{"addresses":["a"]}',
    received: ({ list }) => list.asked.pop()[1],
    expected: ['a'],
  },
  'post /v1/topics/{name}': {
    path: '/v1/topics/room',
    ...number,
    received: ({ cluster }) => cluster.published.pop()[1],
  },
  'post /v1/ask/{name}': {
    path: '/v1/ask/stock?member=bob',
    ...number,
    received: ({ cluster }) => cluster.asked.pop()[2],
  },
  'put /v1/maps/{map}/{key}': {
    path: '/v1/maps/flags/mode',
    ...number,
    received: ({ inspector }) => inspector.asked.pop().value,
  },
  'put /v1/kv/{key}': {
    path: '/v1/kv/a',
    ...bytes,
    received: ({ store }) => Buffer.from(store.get('a').value).toString(),
  },
  'post /v1/import': {
    path: '/v1/import',
    body: '{"entries":[{"key":"a","base64":"aGk=","crc32":82002855}]}',
    received: ({ store }) => store.asked.pop().value,
    expected: 'hi',
  },
  'post /v1/keys': {
    path: '/v1/keys',
    body: `{"key":"${key}"}`,
    before: ({ list }) => list.keyring.remove(Buffer.from(key, 'base64')),
    received: keyCount,
    expected: 2,
  },
  'delete /v1/keys': {
    path: '/v1/keys',
    body: `{"key":"${key}"}`,
    before: ({ agent }) => agent.keys.add(key, false),
    received: keyCount,
    expected: 1,
  },
}

/**
 * Returns a function that sends a body, each piece once the server has read the previous one. The
 * API starts on the request after `arrived` pieces, as it does when it is busy with other requests.
 */
async function senderOf(method: string, sample: Sample) {
  const api = apiOf({ list: new FakeMemberlist([memberOf('bob')], [new Uint8Array(16)]) })
  let arrive = (_: [IncomingMessage, ServerResponse]) => {}
  const server = await HttpServer.listen({ host: '127.0.0.1', port: 0 }, (...both) => arrive(both))
  onTestFinished(() => server[Symbol.asyncDispose]())
  return async (pieces: readonly Buffer[], headers: object, arrived: number) => {
    await sample.before?.(api)
    const arrival = Promise.withResolvers<[IncomingMessage, ServerResponse]>()
    arrive = arrival.resolve
    const { port } = server.bound
    const client = request(`http://127.0.0.1:${port}${sample.path}`, {
      method,
      headers,
      agent: false,
    })
    const answered = once(client, 'response')
    client.flushHeaders()
    const [incoming, outgoing] = await arrival.promise
    for (const [index, piece] of pieces.entries()) {
      if (index === arrived) {
        api.answer(incoming, outgoing)
        await nextTurn()
      }
      const { bytesRead } = incoming.socket
      client.write(piece)
      while (incoming.socket.bytesRead === bytesRead) await nextTurn()
    }
    client.end()
    while (!incoming.complete) await nextTurn()
    if (arrived === pieces.length) api.answer(incoming, outgoing)
    const [response] = await answered
    const answer = Buffer.concat(await response.toArray()).toString()
    if (!incoming.closed) await once(incoming, 'close')
    return response.statusCode < 300 ? sample.received(api) : answer
  }
}

/** Each way to cut the body in two, and the body in single bytes. */
function splitsOf(body: Buffer): Buffer[][] {
  const halves = Array.from({ length: body.length - 1 }, (_, index) => [
    body.subarray(0, index + 1),
    body.subarray(index + 1),
  ])
  return [...halves, Array.from(body, (byte) => Buffer.of(byte))]
}

describe('A request body that arrives in pieces', () => {
  test('has a sample in this test file for each route that takes a body', {
    tags: 'slow',
  }, async () => {
    const { paths } = await description()
    const names = Object.entries(paths).flatMap(([path, methods]) =>
      Object.keys(methods)
        .filter((method) => 'requestBody' in methods[method])
        .map((method) => `${method} ${path}`),
    )
    expect(Object.keys(samples).sort()).toEqual(names.sort())
  })

  for (const [name, sample] of Object.entries(samples)) {
    const body = Buffer.from(sample.body)
    const framings = [{ 'content-length': body.length }, { 'transfer-encoding': 'chunked' }]
    const tags = name === 'put /v1/kv/{key}' ? [] : ['slow']
    test.each(framings)(`reaches ${name} whole with %j`, { tags }, async (headers) => {
      const send = await senderOf(name.split(' ')[0].toUpperCase(), sample)
      for (const pieces of splitsOf(body)) {
        for (const arrived of [0, 1, pieces.length]) {
          const situation = `${arrived} of the pieces ${pieces.join('|')} had arrived`
          expect(await send(pieces, headers, arrived), situation).toEqual(sample.expected)
        }
      }
    })
  }
})
