import { Buffer } from 'node:buffer'
import { toBytes } from '../../src/links/content.ts'
import { decodeFrame } from '../../src/links/frame.ts'
import { encodeRequests, encodeResponses } from '../../src/links/requests/codec.ts'
import { encodeRuns } from '../../src/links/topics/codec.ts'

const json = { form: 0, data: '[{"text":"é","list":[1,2]}]', count: 1 }
const bytes = { form: 1, data: Uint8Array.of(1, 2, 3), count: 1, headers: '{"a":"b"}' }
const head = { handler: 'get', key: 'user:1', timeoutMs: 5_000 }

export function runsFrame(messages) {
  const runs = messages.map(({ count }, index) => ({ topic: { id: index + 1 }, last: 200 + count }))
  return encodeRuns(runs, messages, (size) => Buffer.alloc(size))
}

/** For the fuzzer: batch frames never make a decoder, or a reader of its result, throw. */
export const batchTarget = {
  samples: [[json], [json, json, json], [bytes], [json, bytes, json]].flatMap((all) =>
    [
      runsFrame(all).frame,
      encodeRequests(all.map((body, id) => ({ id, body: { ...head, ...body } }))),
      encodeResponses(all.map((body, id) => ({ id, body: { outcome: 'value', ...body } }))),
    ].map((frame) => Buffer.from(frame.subarray(4))),
  ),
  check(damaged) {
    const frame = decodeFrame(damaged)
    const items = frame?.runs ?? frame?.requests ?? frame?.responses ?? []
    if (items.length > damaged.length) throw new Error('more items than bytes')
    for (const item of items) {
      if (item.data.length !== (item.length ?? item.data.length)) throw new Error('data is cut off')
      void item.parsed
      toBytes(item)
    }
  },
}
