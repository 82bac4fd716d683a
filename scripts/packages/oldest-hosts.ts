import { firstWorking } from '../../packages/toolkit/src/adapters/support/broken-hosts.ts'

/** The oldest release of each host that we test. "9" stands for the latest 9.x.y. */
export const oldestHosts: Readonly<Record<string, string>> = {
  ...firstWorking,
  '@fastify/rate-limit': '9',
  bentocache: '1.6',
  'graphql-subscriptions': '3',
  mqemitter: '7',
  'rate-limiter-flexible': '5',
}
