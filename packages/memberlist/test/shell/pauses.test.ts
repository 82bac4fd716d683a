// @module-tag slow

import { describe, it, onTestFinished } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { ignoreStalls, StallGroup } from '../../../../test/support/stalls.ts'
import { variants } from '../../../../test/support/variants.ts'
import { Memberlist } from '../../src/index.ts'
import { type Program, runProgramWith } from './programs.ts'
import { quick } from './quick.ts'

ignoreStalls()

const PAUSE_MS = 3_000

interface Line {
  readonly type: string
  readonly name?: string
  readonly pausedMs?: number
  readonly score?: number
  readonly code?: string
  readonly members?: readonly string[]
}

const parse = (line: string): Line => JSON.parse(line) as Line

function start(name: string): Promise<Memberlist> {
  return Memberlist.create({ name, bind: { host: '127.0.0.1', port: 0 }, ...quick })
}

/** What a member of three lived through that stood still for three seconds in the middle of a probe. */
async function livedThrough(how: 'block' | 'stop'): Promise<Line[]> {
  await using one = await start('one')
  await using two = await start('two')
  await two.join([`127.0.0.1:${one.bound.port}`])
  const address = `127.0.0.1:${one.bound.port}`
  const { flags } = new StallGroup()
  const program = runProgramWith(flags, 'pausing-member.ts', how, String(PAUSE_MS), address)
  onTestFinished(() => program.kill())
  if (how === 'stop') await wakeAfterPause(program)
  await program.line((line) => parse(line).type === 'calm')
  const code = await program.ended
  if (code !== 0) throw new Error(`it ended with ${code}`)
  return program.lines.map(parse)
}

async function wakeAfterPause(program: Program): Promise<void> {
  await program.line((each) => parse(each).type === 'stopping')
  // One signal could come too early, if the program stalls before it has stopped itself.
  const waking = setInterval(() => program.signal('SIGCONT'), PAUSE_MS)
  await program.line((each) => parse(each).type === 'pause').finally(() => clearInterval(waking))
}

describe.each(
  variants(
    ['whose loop was blocked', 'block'],
    ['that was stopped by SIGSTOP and woken by SIGCONT', 'stop'],
  ),
)('after a three-second pause, a process %s', (_what, how) => {
  it('suspects no other member when it resumes, and worsens its own health score', async ({
    expect,
    skip,
  }) => {
    if (how === 'stop') needs('signals', { skip })
    const lines = await livedThrough(how)
    const pause = lines.findIndex(({ type }) => type === 'pause')
    expect(lines[pause].pausedMs).toBeGreaterThan(PAUSE_MS / 2)
    const verdicts = lines.filter(({ type }) => type === 'suspect' || type === 'fail')
    expect(verdicts).toEqual([])
    const healthAtPause = lines.findLast(
      ({ type }, index) => type === 'health' && index <= pause + 1,
    )
    expect(healthAtPause?.score).toBeGreaterThan(0)
    expect(lines.filter(({ code }) => code === 'stalled')).toHaveLength(1)
    expect(lines.find(({ type }) => type === 'calm')?.members).toEqual([
      'one alive',
      'pausing alive',
      'two alive',
    ])
  })
})
