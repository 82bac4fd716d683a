// The settings that hearsay advises where replicas cannot reach each other run no job twice.
import { expect, it } from 'vitest'
import { createNetwork, startMember, startPostgres } from '../../support/index.ts'

it('one of three workers on two dynos wins a claim, with or without HEARSAY_JOIN=127.0.0.1', async () => {
  const network = await createNetwork()
  const HEARSAY_COORDINATOR = (await startPostgres()).url.replace('127.0.0.1', network.gateway)
  for (const HEARSAY_JOIN of [undefined, '127.0.0.1']) {
    const [one, two] = network.hosts(2)
    network.cut([one], [two])
    const env = {
      DYNO: 'web.1',
      HEARSAY_KEY: undefined,
      HEARSAY_LABEL: one.name,
      HEARSAY_JOIN,
      HEARSAY_COORDINATOR,
    }
    const workers = await Promise.all([one, two, two].map((host) => startMember({ host, env })))
    const claims = workers.map((each) =>
      each.run((cluster) => cluster.claim('a', { ttlMs: 60_000 })),
    )
    expect((await Promise.all(claims)).sort()).toEqual([false, false, true])
  }
})
