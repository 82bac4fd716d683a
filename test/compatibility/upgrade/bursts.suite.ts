import { expect, it } from 'vitest'
import { eventually, root, startProgram } from '../../support/index.ts'
import { buildRelease, LAST_RELEASE, RELEASES } from './release.ts'

const PROGRAM = new URL('burst-members.mjs', import.meta.url)
const NUMBERS = Array.from({ length: 1_000 }, (_, number) => number)

async function start(release: string) {
  const checkout = release === 'today' ? root : await buildRelease(RELEASES[release])
  return startProgram(PROGRAM, { args: [checkout] })
}

it.each([
  [20, 'today', LAST_RELEASE],
  [1, LAST_RELEASE, 'today'],
])(
  'a burst from %i senders of %s reaches a member of %s exactly once',
  async (senders, from, to) => {
    const [sender, receiver] = [await start(from), await start(to)]
    await receiver.call('receive')
    await sender.call('send', senders, NUMBERS.length)
    await eventually('all have arrived', async () => {
      expect(await receiver.call('received')).toEqual(NUMBERS)
    })
  },
)
