import { execFileSync } from 'node:child_process'
import { build } from 'rolldown'
import { expect, it } from 'vitest'
import { eventually, root, startProgram, temporaryFolder } from '../../support/index.ts'
import { LAST_RELEASE } from './release.ts'

const PROGRAM = new URL('burst-members.mjs', import.meta.url)
const NUMBERS = Array.from({ length: 1_000 }, (_, number) => number)

/** The library has no dependencies, so bundling it is much quicker than building the release. */
async function libraryOf(release: string) {
  if (release === 'today') return `${root}/packages/memberlist/dist/index.js`
  const folder = temporaryFolder()
  const sources = `${LAST_RELEASE.commit}:packages/memberlist/src`
  const input = execFileSync('git', ['archive', sources], { cwd: root, maxBuffer: 2 ** 30 })
  execFileSync('tar', ['-x'], { cwd: folder, input })
  const file = `${folder}/library.mjs`
  await build({
    input: `${folder}/index.ts`,
    platform: 'node',
    tsconfig: false,
    transform: { target: 'node26' },
    output: { file, codeSplitting: false },
  })
  return file
}

const start = async (release: string) => startProgram(PROGRAM, { args: [await libraryOf(release)] })

it.each([
  [20, 'today', 'last'],
  [1, 'last', 'today'],
])(
  'each message arrives exactly once when %i senders (release: %s) send a burst to one member (release: %s)',
  async (senders, from, to) => {
    const [sender, receiver] = [await start(from), await start(to)]
    await receiver.call('receive')
    await sender.call('send', senders, NUMBERS.length)
    await eventually('all have arrived', async () => {
      expect(await receiver.call('received')).toEqual(NUMBERS)
    })
  },
)
