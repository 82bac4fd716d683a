import { type Answer, LONGEST_TIMEOUT_MS, type Request } from '@hearsay/memberlist/internal'
import { describe, expect, it } from 'vitest'
import { KeepAlive } from '../src/keep-alive.ts'
import { Requests } from '../src/requests.ts'
import { encodeOne } from '../src/values.ts'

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
