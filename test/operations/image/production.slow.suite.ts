// examples/production on a real Docker engine, started and deployed with the manual's commands.
import { once } from 'node:events'
import { appendFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeAll, expect, it } from 'vitest'
import { type Answer, Chatter, call, logIn, signUp } from '../../applications/production/traffic.ts'
import { blockOf, more, repeat } from '../../applications/shutdown/pages.ts'
import { root, runOutside, until } from '../../support/index.ts'
import { WITHOUT_DATE } from './base-image.ts'
import { type Client, type Engine, startEngine } from './engine.ts'
import { buildStandIns, serverSystem } from './stand-ins.ts'

/** Docker's proxy gives all local clients one address, so this file has only five sign-ups. */
const CLIENT = '127.0.0.1'
const CREDITS = 1_000
const NPM_CACHE = join(root, '.cache/image-production-npm')
const START = blockOf('../examples/production/README.md', 'docker compose up')
const DEPLOY = blockOf('guides/deploy.md', 'docker compose build')

let engine: Engine
let compose: Client
let project: string

/** Adds hearsay's tarballs and the lock file, and fills the cache. */
async function install(): Promise<void> {
  const npm = (...args: string[]) => runOutside(['npm', ...args, '--ignore-scripts'], project)
  for (const [folder, name] of Object.entries({ toolkit: 'hearsay', agent: 'hearsay-cli' })) {
    const tarball = await npm('pack', '--silent', join(root, 'packages', folder))
    renameSync(join(project, tarball), join(project, `${name}.tgz`))
  }
  const flags = ['--omit=dev', '--no-audit', '--cache', NPM_CACHE]
  await npm('install', '--package-lock-only', ...flags)
  // The Dockerfile's `npm ci` can ask for other documents than `npm install` has cached.
  await npm('ci', WITHOUT_DATE, ...flags)
}

const replicas = async () => (await compose('ps', '--quiet', 'chat')).split('\n')
const buy = ({ token }, id: number) => call('PUT', `/gifts/${id}`, CLIENT, { token })
const hasSpent = (credits: number): Answer => ({
  status: 200,
  body: JSON.stringify({ credits: CREDITS - credits }),
})

/** Starts the containers that do not run, and waits until the balancer serves. */
async function up(): Promise<void> {
  await compose('up', '--detach', '--no-recreate', '--wait')
  await until('the service', async () => (await call('GET', '/ready', CLIENT)).status === 200)
}

beforeAll(async () => {
  engine = await startEngine([await serverSystem()])
  project = join(engine.checkout, 'examples/production')
  await install()
  await buildStandIns(engine, NPM_CACHE)
  compose = engine.compose(join(project, 'compose.yaml'))
  await engine.shell(START, project)
  await up()
}, 1_800_000)

it("the manual's `docker compose exec` command inspects the replicas of the production example", async () => {
  const [command] = blockOf('../examples/production/README.md', 'docker compose exec').split('\n')
  // It exits with 0 only if it finds nothing wrong.
  const diagnosis = await engine.shell(`${command} -o table </dev/null`, project)
  expect(diagnosis).toMatch(/\b3 members/)
})

it('the production example keeps users and purchases when a replica is killed, and when all containers are killed', async () => {
  const ann = await signUp('ann')
  expect(await buy(ann, 1)).toEqual(hasSpent(1))

  await engine.docker('kill', (await replicas())[0])
  expect(await buy(ann, 2)).toEqual(hasSpent(2))
  await up()
  expect(await replicas()).toHaveLength(3)

  // The new containers have nothing but the volume.
  await compose('kill')
  await compose('down')
  await up()
  expect((await logIn('ann', CLIENT)).status).toBe(200)
  expect(await buy(ann, 1)).toEqual(hasSpent(2))
  expect(await buy(ann, 3)).toEqual(hasSpent(3))
})

it("the production example loses no data while the deploy guide's script replaces every replica", async () => {
  const users = await Promise.all(['bob', 'cat', 'dan'].map(signUp))
  const chatters = users.map((user) => new Chatter(user))
  await Promise.all(chatters.map(({ socket }) => once(socket, 'connect')))
  await until('all see all', () => chatters.every((each) => each.onlineLists.at(-1)?.length === 3))
  await until('the limit', async () => (await logIn('nobody', CLIENT)).status === 429)
  const gifts: Answer[] = []
  const logins = new Set<number>()
  const paced = (pauseMs: number, step: (count: number) => Promise<unknown>) =>
    repeat((count) => Promise.all([step(count), sleep(pauseMs)]))
  const stops = [
    ...chatters.map((each) => paced(200, () => each.say())),
    paced(500, async (count) => gifts.push(await buy(users[0], count))),
    paced(100, async () => logins.add((await logIn('bob', CLIENT)).status)),
  ]

  const old = await replicas()
  appendFileSync(join(project, 'src/page.html'), '<!-- second version -->')
  await engine.shell(DEPLOY, project)
  await more(gifts, 3)
  await Promise.all(stops.map((stop) => stop()))

  expect((await replicas()).map((id) => old.includes(id))).toEqual([false, false, false])
  expect((await call('GET', '/', CLIENT)).body).toContain('second version')
  expect(gifts).toEqual(gifts.map((_, index) => hasSpent(index + 1)))
  // Only the replicas' memory has this count.
  expect([...logins]).toEqual([429])
  const said = chatters.flatMap((each) => each.said.map(({ id }) => id)).sort()
  for (const { heard, reconnects } of chatters) {
    expect(new Set(reconnects.map(({ recovered }) => recovered))).toEqual(new Set([true]))
    await expect.poll(() => heard.toSorted()).toEqual(said)
  }
})
