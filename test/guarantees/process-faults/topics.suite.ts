import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { type Program, startProgram } from '../../support/index.ts'
import { IS_ALL } from '../../support/variants.ts'

const MEMBERS = IS_ALL ? 12 : 6
const PUBLISHERS = 3
const MESSAGES = 3_000
const PUBLISHING_MS = 8_000
const STANDS_STILL_MS = 4_000
/** For the slowest to catch up, on a busy machine. */
const CATCH_UP_MS = 60_000

it('topics keep their order and report each gap while one process is killed and another is paused', async () => {
  const members: Program[] = []
  for (let index = 0; index < MEMBERS; index++) {
    const seed = members[1] ?? members[0]
    const name = `member-${index}`
    const args = [name, JSON.stringify(seed === undefined ? [] : [await seed.call('address')])]
    members.push(await startProgram(new URL('topics-member.mjs', import.meta.url), { name, args }))
  }
  await Promise.all(members.map((member) => member.call('meet', MEMBERS)))
  const publishers = members.slice(0, PUBLISHERS)
  const [killed] = publishers
  const still = members[MEMBERS - 1]

  // Now everybody knows who listens. What was published before that may be told as a gap.
  for (const publisher of publishers)
    await publisher.call('publish', { from: 0, to: 0, takesMs: 0 })
  await Promise.all(
    members.map((member) => member.call('hears', { last: 0, from: names(publishers) })),
  )

  const published = publishers.map((publisher) =>
    publisher.call('publish', { from: 1, to: MESSAGES, takesMs: PUBLISHING_MS }),
  )
  published[0].catch(() => 'Its process is killed.')
  await sleep(PUBLISHING_MS / 4)
  killed.signal('SIGKILL')
  still.signal('SIGSTOP')
  await sleep(STANDS_STILL_MS)
  still.signal('SIGCONT')
  await Promise.all(published.slice(1))

  const left = members.filter((member) => member !== killed)
  const problems = []
  for (const member of left) {
    const others = names(publishers.filter((each) => each !== killed && each !== member))
    // Whoever stood still may have missed the last one, too.
    const waiting = member.call('hears', { last: MESSAGES, from: others, lost: [killed.name] })
    await Promise.race([waiting, sleep(CATCH_UP_MS, undefined, { ref: false })])
    const heard = await member.call('heard')
    problems.push(...judge(member, heard, others, { killed, isCalm: member !== still }))
  }
  expect(problems).toEqual([])
})

/** What should not be, in words. */
function judge({ name }, { numbers, gaps }, publishers, { killed, isCalm }) {
  const problems = []
  for (const [from, all] of Object.entries<number[]>(numbers)) {
    const isRising = all.every((number, index) => index === 0 || number > all[index - 1])
    if (!isRising) problems.push(`${name} got messages of ${from} out of order or twice`)
    const isWhole = all.every((number, index) => number === index)
    if (!isWhole && !gaps.includes(from)) problems.push(`${name} misses some of ${from}, untold`)
  }
  for (const from of publishers) {
    const last = numbers[from]?.at(-1)
    if (isCalm && last !== MESSAGES) problems.push(`${name} got ${from} up to ${last} only`)
    if (isCalm && gaps.includes(from)) problems.push(`${name} was told a gap of ${from}`)
  }
  if (!gaps.includes(killed.name)) problems.push(`${name} was not told that ${killed.name} failed`)
  return problems
}

function names(some) {
  return some.map(({ name }) => name)
}
