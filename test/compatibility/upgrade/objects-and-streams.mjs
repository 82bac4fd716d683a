// The part of application.mjs that needs the release 0.3 or later.
import assert from 'node:assert'
import { setTimeout as sleep } from 'node:timers/promises'

const CHUNKS = [1, 2, 3, 4, 5]

/** All processes call one object, which moves whenever its process is replaced. */
export function useObjects({ cluster, report, nowMs, repeat, tolerate }) {
  const { name } = cluster.self
  const tills = cluster.objects('till', {
    open(_, { signal, token }) {
      const sinceMs = nowMs()
      return {
        ring(key) {
          const untilMs = nowMs()
          report('ran', { key })
          if (!signal.aborted) report('hosted', { sinceMs, untilMs, token: String(token) })
          return key
        },
      }
    },
  })
  return repeat(50, async (number) => {
    const key = `${name} ${number}`
    const answered = (answer) => report('called', { key: answer })
    await tills.get('one').ring(key).then(answered, tolerate)
  })
}

/** Each process reads the streams of all others while they run, and the first one for good. */
export function useStreams({ cluster, report, repeat, tolerate, isStopping }) {
  const { name } = cluster.self
  const streams = cluster.streams('answers', { keepMs: 3_600_000 })
  const started = cluster.topic('started')
  const producers = cluster.map('producers')

  async function* produce() {
    for (const chunk of CHUNKS) yield await sleep(20, chunk)
  }

  /** Reads one chunk, and resumes after it. Reports nothing if the stream is not known here. */
  async function read(type, from, number) {
    const id = `${from} ${number}`
    const chunks = []
    let after
    for await (const chunk of (await streams.read(id)) ?? []) {
      chunks.push(chunk.data)
      after = chunk.id
      break
    }
    const rest = after && (await streams.read(id, { after }))
    if (rest === undefined) return
    for await (const { data } of rest) chunks.push(data)
    assert.deepEqual(chunks, CHUNKS, `the stream "${id}"`)
    report(type, { from })
  }

  started.subscribe((number, { from }) => {
    // On a busy machine the reads overlap, and would keep a stopping process alive.
    if (!isStopping()) void read('streamed', from, number).catch(tolerate)
  })
  return Promise.all([
    repeat(300, async (number) => {
      await streams.start(`${name} ${number}`, produce)
      // Only `leave()` hands over a stream that began after the signal, and nobody calls it here.
      if (isStopping()) return
      if (number === 1) await producers.set(name, true)
      await started.publish(number)
    }).catch(tolerate),
    repeat(500, async () => {
      for (const [from] of producers.entries()) await read('kept', from, 1).catch(tolerate)
    }),
  ])
}
