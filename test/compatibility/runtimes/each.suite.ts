import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { run, temporaryFolder } from '../../support/index.ts'
import { commandOf, QUIET, RUNTIMES } from './runtimes.ts'

describe.for(RUNTIMES)('on %s', (runtime) => {
  const runFixture = async (file: string, argument: string) => {
    const program = join(import.meta.dirname, 'fixtures', file)
    return run([...(await commandOf(runtime)), program, argument], { env: QUIET })
  }
  const contexts = (outside: string | null) => ({
    type: 'seen',
    ...{ task: outside, timer: outside, nextTask: outside, nested: outside },
    ...{ ownAfterAwait: 'green', caller: 'red', attached: 'green' },
  })

  it('a detached task inherits no async context from its caller or an earlier task', async () => {
    expect(JSON.parse(await runFixture('context.mjs', 'early'))).toEqual(contexts(null))
  })

  const isNode = runtime.startsWith('Node')
  it(`when hearsay is loaded inside a request, it ${isNode ? 'drops the async context of that request' : 'keeps the async context of that request, as the manual says'}`, async () => {
    const seen = JSON.parse(await runFixture('context.mjs', 'late'))
    expect(seen).toEqual(contexts(isNode ? null : 'first'))
  })

  it('a short program works, and exits by itself', async () => {
    expect(await runFixture('short-program.mjs', temporaryFolder())).toBe('done')
  })
})
