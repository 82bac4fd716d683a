import { type Answer, LONGEST_TIMEOUT_MS, type Request } from '@hearsay/memberlist/internal'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { encodeOne } from '../src/codec/values.ts'
import { KeepAlive } from '../src/node/keep-alive.ts'
import { Requests } from '../src/node/requests.ts'

const value = { outcome: 'value', ...encodeOne('done') } as const

/** Asks whoever comes next in the list. Each member has its answer. */
async function ask(targets: readonly string[], answers: Readonly<Record<string, Answer>>) {
  const asked: string[] = []
  const requests = new Requests(
    {
      ask: (name, { answered }) => {
        asked.push(name)
        answered(answers[name])
        return () => false
      },
      answer: () => undefined,
      owns: () => true,
    },
    new KeepAlive(),
  )
  const target = (): string => targets[Math.min(asked.length, targets.length - 1)]
  const result = await requests
    .ask({ target, key: 'doc', name: 'edit', data: 1 }, {})
    .catch((error: unknown) => String(error))
  return { asked, result }
}

describe('a question to the owner of a key', () => {
  it('goes to the next owner when the first one was gone before it was sent', async () => {
    const { asked, result } = await ask(['a', 'b'], { a: { outcome: 'unsent' }, b: value })
    expect([asked, result]).toEqual([['a', 'b'], 'done'])
  })

  it('is not asked again when it may have run', async () => {
    const { asked, result } = await ask(['a', 'b'], { a: { outcome: 'lost' }, b: value })
    expect([asked, result]).toEqual([['a'], expect.stringContaining('It may have run')])
  })

  it('says that nothing ran when nobody takes the place of the one that is gone', async () => {
    const { asked, result } = await ask(['a'], { a: { outcome: 'unsent' } })
    expect([asked, result]).toEqual([['a'], 'HearsayError: "edit" at a is gone. Nothing ran.'])
  })
})

it('a process that ends does not wait for a handler that never answers once its caller gave up', async () => {
  const answer = (): void => undefined
  const road = { ask: () => undefined, answer, owns: () => true }
  const requests = new Requests(road, new KeepAlive())
  requests.handle('stuck', () => new Promise(() => undefined))
  const link = { peer: { name: 'other' } } as Request['link']
  const { form, data } = encodeOne(1)
  const asked = { id: 1, handler: 'stuck', key: undefined, timeoutMs: 100, form, data, link }
  const request: Request = { ...asked, isOpen: true, cancelled: undefined }
  requests.asked(request)
  const settled = requests.settled(LONGEST_TIMEOUT_MS)
  request.cancelled?.()
  await settled
  await requests.settled(LONGEST_TIMEOUT_MS)
})

describe('a question to this process', () => {
  afterEach(() => {
    vi.useRealTimers()
  })

  function askOurselves(handler: () => unknown, options = {}, keepAlive = new KeepAlive()) {
    const requests: Requests = new Requests(
      {
        ask: (...given) => requests.askOurselves(...given),
        answer: () => undefined,
        owns: () => true,
      },
      keepAlive,
    )
    requests.handle('h', handler)
    return requests.ask({ target: () => 'a', key: undefined, name: 'h', data: 1 }, options)
  }

  it('rejects when its handler throws something that has no text', async () => {
    const asked = askOurselves(() => {
      throw Object.create(null)
    })
    await expect(asked).rejects.toMatchObject({ code: 'ERR_HANDLER' })
  })

  it('may be given up by its own handler', async () => {
    const controller = new AbortController()
    const asked = askOurselves(() => controller.abort(), { signal: controller.signal })
    await expect(asked).rejects.toMatchObject({ code: 'ERR_ABORTED' })
  })

  it('ends once when it is given up just as its time is over', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    const [controller, keepAlive] = [new AbortController(), new KeepAlive()]
    const finished = vi.spyOn(keepAlive, 'finished')
    const options = { signal: controller.signal, timeoutMs: 10 }
    const asked = askOurselves(() => new Promise(() => undefined), options, keepAlive)
    vi.advanceTimersByTime(10)
    controller.abort()
    await expect(asked).rejects.toMatchObject({ code: 'ERR_ABORTED' })
    await new Promise((resolve) => setImmediate(resolve))
    expect(finished).toHaveBeenCalledOnce()
  })
})
