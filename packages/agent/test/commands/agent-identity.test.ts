import { expect, test } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { AgentIdentity } from '../../src/cli/client/agent-identity.ts'
import { ApiClient } from '../../src/cli/client/api-client.ts'
import { clusterVariablesOf } from '../../src/cli/client/cluster-variables.ts'
import { agentFlags } from '../../src/configuration/agent-flags.ts'
import { resolveFlags } from '../../src/configuration/resolve.ts'
import { reportValues, withKeysInEffect } from '../../src/contract/configuration-report.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'
import { listening } from './listening.ts'

ignoreStalls()

const [first, rotated, foreign] = [1, 2, 3].map((byte) => Buffer.alloc(32, byte))
const production = {
  HEARSAY_LABEL: 'shop',
  HEARSAY_KEY: first.toString('base64'),
  HEARSAY_JOIN: 'balancer.invalid:7000',
  HEARSAY_COORDINATOR: 'postgres://agent:secret@db/production',
}

/** An agent that was started with these variables, and has changed its key since. */
function agentWith(environment) {
  const values = reportValues(
    agentFlags,
    resolveFlags(agentFlags, { commandLine: {}, environment }),
  )
  const members = [memberOf('web-1', { host: '10.0.0.5' }), memberOf('web-2', { port: 21_000 })]
  return listening({
    values: withKeysInEffect(values, [rotated], undefined),
    list: new FakeMemberlist(members, [rotated]),
  })
}

async function mismatchOf(agentVariables, shellVariables) {
  const { server } = await agentWith(agentVariables)
  const options = { http: `http://127.0.0.1:${server.bound.port}`, timeout: 10_000 }
  const agent = await AgentIdentity.read(new ApiClient(options, new AbortController().signal))
  return await agent.mismatch(clusterVariablesOf(shellVariables))
}

test.each([
  production,
  { HEARSAY_LABEL: '"shop"', HEARSAY_KEY: '', HEARSAY_JOIN: '[]' },
  { HEARSAY_KEY: `${foreign.toString('hex')},${rotated.toString('hex')}` },
  { HEARSAY_JOIN: '10.0.0.9,10.0.0.5' },
  { HEARSAY_JOIN: 'localhost:21000' },
  { HEARSAY_COORDINATOR: 'postgresql://shop:p@ss@db/production?sslmode=require' },
])(
  'a CLI command recognizes an agent as part of its own cluster when the environment variables are %j',
  async (variables) => {
    expect(await mismatchOf(production, variables)).toBeUndefined()
  },
)

test.each([
  ['HEARSAY_LABEL', 'blog'],
  ['HEARSAY_KEY', foreign.toString('base64')],
  ['HEARSAY_KEY', 'no key!'],
  ['HEARSAY_JOIN', '127.0.0.1:23000'],
  ['HEARSAY_JOIN', '10.0.0.6'],
  ['HEARSAY_COORDINATOR', 'postgres://agent:secret@db/staging'],
])(
  'a CLI command treats an agent as part of another cluster when the command has %s set to %s and all other variables match',
  { tags: 'slow' },
  async (name, value) => {
    const mismatch = await mismatchOf(production, { ...production, [name]: value })
    expect(mismatch).toContain(name)
    expect(mismatch).not.toMatch(/secret|=/)
  },
)

test('a CLI command that runs with HEARSAY_LABEL treats an agent without a label as part of another cluster', async () => {
  expect(await mismatchOf({}, { HEARSAY_LABEL: 'shop' })).toMatch(/^it has no label/)
})

test('a CLI command prints the cluster name when it runs in a terminal, but not when its output is piped', async () => {
  const { ask, askOnTerminal, environment } = await agentWith(production)
  const line = `Cluster "shop", through the agent self at http://${environment.HEARSAY_HTTP}.\n`
  for (const command of ['locks', 'members']) {
    expect((await askOnTerminal([command])).stderr).toBe(line)
    expect((await ask([command])).stderr).toBe('')
  }
})
