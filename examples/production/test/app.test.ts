// Three replicas in one process, on a virtual network and in virtual time.
import assert from 'node:assert/strict'
import test, { type TestContext } from 'node:test'
import type { FastifyInstance } from 'fastify'
import { createTestNetwork } from 'hearsay/testing'
import { createApp } from '../src/app.ts'
import type { Accounts } from '../src/database.ts'
import { Sessions } from '../src/sessions.ts'

const sessions = new Sessions('a secret for tests')

/** The replicas share an in-memory database, which has one account with two credits. */
async function startReplicas(t: TestContext) {
  const network = createTestNetwork({ seed: 1 })
  t.after(() => network.close())
  const gifts: string[] = []
  let credits = 2
  const accounts: Accounts = {
    addUser: (name) => Promise.resolve(name !== 'bob'),
    passwordHashOf: () => Promise.resolve(undefined),
    balanceOf: (_user, id) => Promise.resolve({ credits, hasGift: gifts.includes(id) }),
    async addGift(_lease, { id, creditsLeft }) {
      await network.advance(100)
      gifts.push(id)
      credits = creditsLeft
    },
  }
  const coordinator = network.coordinator()
  const start = async () => {
    const cluster = await network.join({ coordinator })
    return { cluster, app: await createApp({ cluster, accounts, sessions }) }
  }
  return { network, gifts, replicas: [await start(), await start(), await start()] }
}

async function logIn(app: FastifyInstance): Promise<number> {
  const body = { name: 'ann', password: 'a wrong one' }
  return (await app.inject({ method: 'POST', url: '/login', body })).statusCode
}

async function buy(app: FastifyInstance, id: string, token = sessions.open('ann')) {
  const headers = { authorization: `Bearer ${token}` }
  return (await app.inject({ method: 'PUT', url: `/gifts/${id}`, headers })).statusCode
}

await test('a client gets five login attempts across all replicas, and stays blocked after a replica crashes', async (t) => {
  const { network, replicas } = await startReplicas(t)
  const statuses: number[] = []
  for (const { app } of [...replicas, ...replicas]) statuses.push(await logIn(app))
  assert.deepEqual(statuses, [401, 401, 401, 401, 401, 429])

  network.crash(replicas[0].cluster)
  await network.advance(10_000)
  for (const { app } of replicas.slice(1)) assert.equal(await logIn(app), 429)
})

await test('sign-up accepts ordinary user names, and gives a one-sentence reason when it rejects a request', async (t) => {
  const [{ app }] = (await startReplicas(t)).replicas
  const signUp = async (name: string, password = 'long enough'): Promise<string> => {
    const response = await app.inject({ method: 'POST', url: '/users', body: { name, password } })
    const { token, message } = response.json<{ token?: string; message: string }>()
    return sessions.userOf(token) ?? message
  }
  for (const name of ['', ' ', 'a.b', '<b>', 'a'.repeat(33)]) {
    assert.match(await signUp(name), /^Enter a name of/)
  }
  assert.match(await signUp('Ann', 'short'), /^Enter a password of/)
  assert.equal(await signUp('Ann'), 'ann')
  assert.equal(await signUp(' Zoë  Ann '), 'zoë ann')
  assert.equal(await signUp('小明'), '小明')
  for (const name of ['Bob', 'BOB']) assert.match(await signUp(name), /^That name is taken/)
  assert.equal(await signUp('Eve'), 'That was too many tries. Try again in 15 minutes.')
})

await test('concurrent purchases on three replicas do not spend more credits than the user has', async (t) => {
  const { gifts, replicas } = await startReplicas(t)
  const statuses = await Promise.all(replicas.map(({ app }, index) => buy(app, `gift-${index}`)))
  assert.deepEqual(statuses.sort(), [200, 200, 402])
  assert.equal(gifts.length, 2)
})

await test('sending the same purchase request to every replica buys the gift only once', async (t) => {
  const { gifts, replicas } = await startReplicas(t)
  for (const { app } of replicas) assert.equal(await buy(app, 'rose'), 200)
  assert.deepEqual(gifts, ['rose'])
})

await test('a purchase is rejected with 401 if its session token is expired or forged', async (t) => {
  const { replicas } = await startReplicas(t)
  for (const token of [sessions.open('ann', 1), new Sessions('another').open('ann'), 'ann']) {
    assert.equal(await buy(replicas[0].app, 'rose', token), 401)
  }
})
