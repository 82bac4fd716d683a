import { randomBytes } from 'node:crypto'
import { expect } from 'vitest'
import { createNetwork, startAgent } from '../../support/index.ts'

const TOKEN = 'a-token-for-the-tests-of-slow-lines'
const headers = { authorization: `Bearer ${TOKEN}` }

export async function createHosts(count) {
  const network = await createNetwork()
  return network.publish(network.hosts(count))
}

export async function agentOn(host, seed) {
  const env = { HEARSAY_TOKEN: TOKEN, HEARSAY_JOIN: seed?.gossip }
  const agent = await startAgent([], { host, env })
  return Object.assign(agent, {
    store: async () => (await (await agent.fetch('/v1/stats', { headers })).json()).kv,
    put: async (key, bytes) => {
      const init = { method: 'PUT', headers, body: randomBytes(bytes) }
      expect((await agent.fetch(`/v1/kv/${key}`, init)).ok).toBe(true)
    },
  })
}
