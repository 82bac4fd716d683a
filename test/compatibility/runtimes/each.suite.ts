import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { run, temporaryFolder } from '../../support/index.ts'
import { commandOf, QUIET, RUNTIMES } from './runtimes.ts'

describe.for(RUNTIMES)('on %s', (runtime) => {
  const runFixture = async (file: string, argument: string, env = {}) => {
    const program = join(import.meta.dirname, 'fixtures', file)
    return run([...(await commandOf(runtime)), program, argument], { env: { ...QUIET, ...env } })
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

  it.for(['default', 'named'])(
    'processes share claims and a lock through the %s file',
    async (kind) => {
      const folder = temporaryFolder()
      const env = {
        TMPDIR: folder,
        HEARSAY_COORDINATOR: kind === 'named' ? `sqlite:${folder}/leases` : undefined,
      }
      const start = async () => JSON.parse(await runFixture('claims.mjs', folder, env)).won
      const won = (await Promise.all([start(), start(), start()])).flat()
      expect(won.sort((one, other) => one - other)).toEqual([...Array(200).keys()])
      expect(await start()).toEqual([])
      expect(readFileSync(join(folder, 'turns'), 'utf8')).toBe('in;out;'.repeat(20))
    },
  )

  it('a short program works, and exits by itself', async () => {
    expect(await runFixture('short-program.mjs', temporaryFolder())).toBe('done')
  })
})
