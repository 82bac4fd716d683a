// The HTTP routes. They get the cluster as a parameter, so that a test can pass a virtual one.
import { readFileSync } from 'node:fs'
import rateLimit from '@fastify/rate-limit'
import Fastify, {
  type FastifyError,
  type FastifyInstance,
  type RouteShorthandOptions,
} from 'fastify'
import type { Cluster } from 'hearsay'
import { FastifyStore } from 'hearsay/rate-limit'
import type { Accounts } from './database.ts'
import { hashPassword, isPassword } from './passwords.ts'
import type { Sessions } from './sessions.ts'

interface Parts {
  readonly cluster: Cluster
  readonly accounts: Accounts
  readonly sessions: Sessions
  readonly logger?: boolean
}

interface Login {
  Body: { name: string; password: string }
}

const page = readFileSync(new URL('page.html', import.meta.url), 'utf8')

const NAME_RULE = 'Enter a name of up to 32 letters, digits, spaces, hyphens or apostrophes.'
const PASSWORD_RULE = 'Enter a password of 8 to 200 characters.'

/** Allows each address five attempts across all replicas. Malformed requests do not count. */
const limited: RouteShorthandOptions = {
  config: { rateLimit: { max: 5, timeWindow: '15 minutes', hook: 'preHandler' } },
  schema: {
    body: {
      type: 'object',
      required: ['name', 'password'],
      properties: {
        name: { type: 'string', maxLength: 32, pattern: "^ *[\\p{L}\\d][\\p{L}\\p{M}\\d '’-]*$" },
        password: { type: 'string', minLength: 8, maxLength: 200 },
      },
    },
  },
  schemaErrorFormatter: ([{ instancePath, params }]) => {
    const isOfPassword = instancePath === '/password' || params['missingProperty'] === 'password'
    return new Error(isOfPassword ? PASSWORD_RULE : NAME_RULE)
  },
}

/** "Ann" and "ann " are the same user. */
const userNamed = (name: string): string =>
  name.trim().replace(/ +/g, ' ').toLowerCase().normalize()

export async function createApp(parts: Parts): Promise<FastifyInstance> {
  const { cluster, accounts, sessions, logger = false } = parts
  // Only the load balancer, which is the first hop, may say what a client's address is.
  const app = Fastify({ logger, trustProxy: (_address, hop) => hop === 0 })
  await app.register(rateLimit, {
    global: false,
    store: FastifyStore.with({ cluster }),
    errorResponseBuilder: (_request, { after }) => ({
      statusCode: 429,
      message: `That was too many tries. Try again in ${after}.`,
    }),
  })

  app.setErrorHandler<FastifyError>((error, request, reply) => {
    const { statusCode = 500, message } = error
    if (statusCode < 500) return reply.code(statusCode).send({ message })
    request.log.error(error)
    return reply.code(500).send({ message: 'That did not work. Try again.' })
  })

  app.get('/', (_request, reply) => reply.type('text/html').send(page))

  // This does not ask the database, because the chat works without it.
  app.get('/ready', { logLevel: 'warn' }, (_request, reply) => {
    const { ready, status } = cluster.health()
    return reply.code(ready ? 200 : 503).send({ status })
  })

  app.post<Login>('/users', limited, async ({ body }, reply) => {
    const name = userNamed(body.name)
    const isNew = await accounts.addUser(name, await hashPassword(body.password))
    if (!isNew) return reply.code(409).send({ message: 'That name is taken. Choose another.' })
    return reply.code(201).send({ name, token: sessions.open(name) })
  })

  app.post<Login>('/login', limited, async ({ body }, reply) => {
    const name = userNamed(body.name)
    const hash = await accounts.passwordHashOf(name)
    if (hash !== undefined && (await isPassword(body.password, hash))) {
      return { name, token: sessions.open(name) }
    }
    return reply.code(401).send({ message: 'The name or the password is wrong.' })
  })

  // A gift costs one credit. The client chooses the id, so it can safely repeat a failed request.
  app.put<{ Params: { id: string } }>('/gifts/:id', async ({ headers, params }, reply) => {
    const user = sessions.userOf(headers.authorization?.replace(/^Bearer /, ''))
    if (user === undefined) return reply.code(401).send({ message: 'Log in first.' })
    const credits = await cluster.lock(
      `credits:${user}`,
      async (lease) => {
        const { credits, hasGift } = await accounts.balanceOf(user, params.id)
        if (hasGift) return credits
        if (credits < 1) return undefined
        // Slow work, such as a call to a supplier, belongs here: no transaction is open yet.
        await accounts.addGift(lease, { id: params.id, user, creditsLeft: credits - 1 })
        return credits - 1
      },
      // This outlasts the lease of a replica that has crashed, which is 8 s.
      { timeoutMs: 20_000 },
    )
    if (credits === undefined) return reply.code(402).send({ message: 'You have no credits.' })
    return { credits }
  })

  return app
}
