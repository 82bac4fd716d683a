// Runs examples/production under traffic, through the three events that its page promises to
// survive: a deploy, a crash and a database restart.
import { availableParallelism, loadavg } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { ON_BUILD, root, run, until } from '../../support/index.ts'
import { IS_ALL, slowIt } from '../../support/variants.ts'
import { PORT, REPORT_MS, type Service, startService } from './service.ts'
import {
  type Answer,
  type Chatter,
  logIn,
  newAddress,
  startTraffic,
  type Traffic,
} from './traffic.ts'

const CREDITS = 1_000
const DEPLOYS = IS_ALL ? 3 : 1
/** The duration of the database outage, which is longer than any lease. */
const OUTAGE_MS = 12_000

const otherThan = (status: number, answers: Answer[]) =>
  answers.filter((each) => each.status !== status)
const repeated = <Item>(list: Item[]) => list.filter((each, index) => list.indexOf(each) < index)

/** Returns the scheduled times of the job runs that any replica has finished. */
const finishedRuns = ({ processes }: Service): number[] =>
  processes
    .flatMap(({ events }) => events.filter(({ msg }) => msg === 'report written'))
    .map(({ due }) => Date.parse(due))

/** Waits until every kind of client has been served again, and a later job has finished. */
async function allGoesOn(service: Service, traffic: Traffic): Promise<void> {
  const now = Date.now()
  await traffic.goesOn(() => traffic.gifts.filter(({ status }) => status === 200).length)
  await until('a job', () => finishedRuns(service).some((due) => due > now))
}

async function begin(prefix: string) {
  const service = await startService()
  const traffic = await startTraffic(prefix)
  await traffic.goesOn(() => traffic.gifts.length)
  return { service, traffic }
}

/** Returns the job runs that were due during the traffic, but that no replica has finished. */
function skippedRuns(service: Service, { startedAt }: Traffic, endedAt: number): number[] {
  const finished = finishedRuns(service)
  const first = Math.ceil(startedAt / REPORT_MS)
  const length = Math.floor(endedAt / REPORT_MS) - first + 1
  const all = Array.from({ length }, (_, index) => (first + index) * REPORT_MS)
  return all.filter((due) => !finished.includes(due))
}

/**
 * Checks that no job has run twice, every confirmed gift is stored, and each stored gift has cost
 * one credit.
 */
async function expectSoundData({ query }: Service, { gifts }: Traffic): Promise<void> {
  expect(await query('SELECT due FROM reports GROUP BY due HAVING count(*) > 1')).toEqual([])
  const stored = (await query('SELECT id FROM gifts')).map(({ id }) => id)
  expect(gifts.filter(({ status, id }) => status === 200 && !stored.includes(id))).toEqual([])
  const spent = '(SELECT count(*) FROM gifts WHERE buyer = name)'
  expect(await query(`SELECT * FROM users WHERE credits + ${spent} <> ${CREDITS}`)).toEqual([])
}

type Excuse = (hearer: Chatter, message: { id: string; at: number }) => boolean

async function expectAllHeard({ chatters }: Traffic, isExcused: Excuse = () => false) {
  const missedBy = (hearer: Chatter) => {
    const heard = new Set(hearer.heard)
    return chatters.flatMap((speaker) =>
      speaker.said
        .filter((message) => !heard.has(message.id) && !isExcused(hearer, message))
        .map(({ id }) => `${hearer.name} missed ${id}`),
    )
  }
  await expect.poll(() => chatters.flatMap(missedBy), { timeout: 20_000 }).toEqual([])
}

it('the production example passes its unit test', async () => {
  const file = 'examples/production/test/app.test.ts'
  const output = await run([process.execPath, ...ON_BUILD, '--test-reporter=tap', file], {
    cwd: root,
  })
  expect(output).toMatch(/^# pass [1-9]/m)
})

it(`the production example loses nothing while every replica is replaced (rolling deploys: ${DEPLOYS})`, async () => {
  const { service, traffic } = await begin('deploy')
  const { replicas } = service
  for (let deploy = 0; deploy < DEPLOYS; deploy++) {
    for (const [index, old] of replicas.entries()) {
      // Some platforms start the new replica first, on another host. Others restart it in place.
      const early = (deploy + index) % 2 === 0 ? await service.start() : undefined
      expect(await old.process.stop()).toBe(0)
      replicas[index] = early ?? (await service.start(old.host))
    }
  }
  const endedAt = Date.now()
  await allGoesOn(service, traffic)
  await traffic.stop()

  const { chatters, gifts, logins, blocked } = traffic
  expect(otherThan(200, [...gifts, ...logins])).toEqual([])
  expect(otherThan(429, blocked)).toEqual([])
  for (const { reconnects } of chatters) {
    expect(reconnects.length).toBeGreaterThanOrEqual(DEPLOYS)
    expect(reconnects.filter(({ recovered }) => !recovered)).toEqual([])
  }
  await expectAllHeard(traffic)
  expect(chatters.flatMap(({ heard }) => repeated(heard))).toEqual([])
  expect(traffic.incompleteLists()).toEqual([])
  await expect.poll(() => skippedRuns(service, traffic, endedAt), { timeout: 20_000 }).toEqual([])
  await expectSoundData(service, traffic)
  // Collect the warnings. hearsay and Node write them to stderr, and the application logs them at
  // pino's level 40 or above.
  const warnings = service.processes.flatMap(({ stderr, events }) => [
    ...stderr.split('\n').filter((line) => line !== ''),
    ...events.filter(({ level }) => level >= 40),
  ])
  // These two warnings are correct if a process gets no CPU for seconds, which happens on an
  // overloaded CI machine.
  const isOverloaded = loadavg()[0] > 2 * availableParallelism()
  const ofOverload = /is that process overloaded|could not be decided/
  const isExcused = (warning) => isOverloaded && ofOverload.test(JSON.stringify(warning))
  expect(warnings.filter((warning) => !isExcused(warning))).toEqual([])
})

slowIt('the production example loses only the work in progress on a killed replica', async () => {
  const { service, traffic } = await begin('crash')
  const [victim] = service.replicas
  await victim.process.kill()
  const killedAt = Date.now()
  const { chatters, gifts, logins, blocked } = traffic
  const cutOff = () => chatters.filter(({ reconnects }) => reconnects.length > 0)
  await until('its clients are back', () => cutOff().length >= 2)
  await service.start(victim.host)
  await allGoesOn(service, traffic)
  // Stopping also waits for the requests that are blocked on the victim's locks.
  await traffic.stop()
  const endedAt = Date.now()

  const failures = [...otherThan(200, [...gifts, ...logins]), ...otherThan(429, blocked)]
  const atVictim = `${victim.host.address}:${PORT} did not answer.`
  expect(failures.filter(({ body }) => body !== atVictim)).toEqual([])
  expect(cutOff()).toHaveLength(2)
  // The victim's clients are told of a gap, and their last messages may have been lost in the
  // crash.
  const lastWords = cutOff().flatMap(({ said }) =>
    said.filter(({ at }) => at <= killedAt).slice(-2),
  )
  await expectAllHeard(
    traffic,
    (hearer, message) =>
      lastWords.includes(message) ||
      hearer.reconnects.some(({ recovered, at }) => !recovered && message.at <= at),
  )
  const twice = chatters.flatMap(({ heard }) => repeated(heard))
  expect(twice.filter((id) => !lastWords.some((message) => message.id === id))).toEqual([])
  expect(traffic.incompleteLists()).toEqual([])
  const lateRuns = () => skippedRuns(service, traffic, endedAt).filter((due) => due > killedAt)
  await expect.poll(lateRuns, { timeout: 20_000 }).toEqual([])
  // A run takes longer than one interval only on a slow machine.
  expect(skippedRuns(service, traffic, endedAt).length).toBeLessThanOrEqual(2)
  await expectSoundData(service, traffic)
})

slowIt(
  'the production example runs nothing twice, and keeps chat and limits working, while the database restarts',
  async () => {
    const { service, traffic } = await begin('outage')
    await service.database.crash()
    const guesser = newAddress()
    const guesses: number[] = []
    const guess = async () => {
      while (guesses.length < 7) guesses.push((await logIn('ann', guesser)).status)
    }
    await Promise.all([sleep(OUTAGE_MS), traffic.goesOn(), guess()])
    await service.database.start()
    await allGoesOn(service, traffic)
    await traffic.stop()

    const { chatters, blocked } = traffic
    expect(guesses).toEqual([500, 500, 500, 500, 500, 429, 429])
    expect(otherThan(429, blocked)).toEqual([])
    expect(chatters.flatMap(({ reconnects }) => reconnects)).toEqual([])
    await expectAllHeard(traffic)
    expect(chatters.flatMap(({ heard }) => repeated(heard))).toEqual([])
    expect(traffic.incompleteLists()).toEqual([])
    await expectSoundData(service, traffic)
    expect(service.processes.filter(({ isRunning }) => !isRunning)).toEqual([])
  },
)
