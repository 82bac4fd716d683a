import { LONGEST_TIMEOUT_MS, systemClock } from '@hearsay/memberlist/internal'
import type { RequestResult } from '@hearsay/memberlist/links'
import { describe, expect, it, vi } from 'vitest'
import { encodeOne } from '../../src/codec/values.ts'
import { anything } from '../../src/common/shapes.ts'
import { Requests } from '../../src/node/requests/requests.ts'
import { nodeParts } from '../support/node-parts.ts'

const value = { outcome: 'value', ...encodeOne('done') } as const
const host = {
  ...nodeParts(systemClock),
  self: () => 'self',
  links: () => undefined,
  owns: () => true,
}

/**
 * Sends a request whose route picks the targets in order. Each target replies with its entry in
 * `answers`.
 */
async function ask(targets: readonly string[], answers: Readonly<Record<string, RequestResult>>) {
  const asked: string[] = []
  const request = (name, outgoing) => {
    asked.push(name)
    outgoing.settle(answers[name])
    return () => false
  }
  const requests = new Requests({ ...host, links: () => ({ request }) })
  const target = (): string => targets[Math.min(asked.length, targets.length - 1)]
  const result = await requests
    .request({ pick: target, key: 'doc' }, 'edit', 1)
    .catch((error: unknown) => String(error))
  return { asked, result }
}

it("the stack of a request's error includes the function that awaited it", async () => {
  const request = (_name, outgoing) => {
    setImmediate(() => outgoing.settle({ outcome: 'lost' }))
    return () => false
  }
  const requests = new Requests({ ...host, links: () => ({ request }) })
  async function loadProfile() {
    await requests.request('a', 'h', 1)
  }
  await expect(loadProfile()).rejects.toMatchObject({
    stack: expect.stringContaining('loadProfile'),
  })
})

describe('a request that is addressed to whichever process owns a key', () => {
  it("goes to the key's next owner if the first owner was gone before the request was sent", async () => {
    const { asked, result } = await ask(['a', 'b'], { a: { outcome: 'unsent' }, b: value })
    expect([asked, result]).toEqual([['a', 'b'], 'done'])
  })

  it('goes to the next owner even if the goodbye arrives before the news of the leave', async () => {
    const { asked, result } = await ask(['a', 'a', 'b'], { a: { outcome: 'unsent' }, b: value })
    expect([asked, result]).toEqual([['a', 'a', 'b'], 'done'])
  })

  it('is not retried if the handler may have run', async () => {
    const { asked, result } = await ask(['a', 'b'], { a: { outcome: 'lost' }, b: value })
    expect([asked, result]).toEqual([['a'], expect.stringContaining('It may have run')])
  })

  it("reports that no handler ran if the key's owner is gone and no other process replaces it", async () => {
    const { asked, result } = await ask(['a'], { a: { outcome: 'unsent' } })
    expect([asked, result]).toEqual([['a', 'a'], 'HearsayError: "edit" at a is gone. Nothing ran.'])
  })
})

it('a leaving process stops waiting for a hanging handler once its caller has given up', async () => {
  const requests = new Requests(host)
  requests.handle('stuck', anything, () => new Promise(() => undefined))
  const { form, data } = encodeOne(1)
  const asked = {
    id: 1,
    handler: 'stuck',
    key: undefined,
    timeoutMs: 100,
    form,
    data,
    from: 'other',
  }
  const request = { ...asked, isOpen: true, cancelled: undefined }
  requests.receive(request)
  const settled = requests.untilIdle(LONGEST_TIMEOUT_MS)
  request.cancelled?.()
  expect(await settled).toBe(true)
  await requests.untilIdle(LONGEST_TIMEOUT_MS)
})

describe('a request from a process to itself', () => {
  function askOurselves(handler: () => unknown, options = {}) {
    const requests = new Requests(host)
    requests.handle('h', anything, handler)
    return requests.request('self', 'h', 1, options)
  }

  it('rejects with ERR_HANDLER if the handler throws a value that cannot be converted to a string', async () => {
    const asked = askOurselves(() => {
      throw Object.create(null)
    })
    await expect(asked).rejects.toMatchObject({ code: 'ERR_HANDLER' })
  })

  it('can be aborted by its own handler', async () => {
    const controller = new AbortController()
    const asked = askOurselves(() => controller.abort(), { signal: controller.signal })
    await expect(asked).rejects.toMatchObject({ code: 'ERR_ABORTED' })
  })

  it('does not call its reply callback if it is cancelled just as its timeout fires', () => {
    const clock = { after: vi.fn(() => () => undefined), defer: vi.fn() }
    const answered = vi.fn()
    const request = { ...value, handler: 'h', timeoutMs: 10 }
    const cancel = new Requests({ ...host, clock }).requestBytes('self', request, answered)
    clock.after.mock.calls[0][1]()
    cancel()
    clock.defer.mock.calls[0][0]()
    expect(answered).not.toHaveBeenCalled()
  })
})

it('a key or handler name that is too long for a frame is not sent on the link', async () => {
  const ask = vi.fn((_name, outgoing) => {
    outgoing.settle(value)
    return () => false
  })
  const requests = new Requests({ ...host, links: () => ({ request: ask }) })
  const long = 'é'.repeat(128)
  expect(await requests.request({ pick: () => 'a', key: long }, 'h', 1)).toBe('done')
  await expect(requests.request('a', long, 1)).rejects.toMatchObject({ code: 'ERR_NO_HANDLER' })
  expect(ask.mock.calls).toMatchObject([['a', { key: undefined }]])
})
