import { Memberlist, MemoryNetwork } from '@hearsay/memberlist'
import { expect, onTestFinished, test } from 'vitest'
import { agentConfiguration } from '../../src/configuration/agent-configuration.ts'
import { agentFlags } from '../../src/configuration/agent-flags.ts'
import { resolveFlags } from '../../src/configuration/resolve.ts'
import { defaultGossipPort, openGossip } from '../../src/daemon/network/gossip.ts'
import { Keys } from '../../src/daemon/network/keys.ts'

test.each([
  ['127.0.0.1', defaultGossipPort],
  ['127.0.0.1:0', defaultGossipPort],
  ['127.0.0.1:9094', 9094],
])(
  'With --transport tcp --bind %s, a join address without a port defaults to port %i',
  async (bind, port) => {
    const network = new MemoryNetwork()
    const seed = await Memberlist.create({
      name: 'seed',
      transport: await network.transport({ host: '127.0.0.2', port }),
    })
    onTestFinished(() => seed.shutdown())
    const commandLine = { transport: ['tcp'], bind: [bind] }
    const { list } = await openGossip(
      await agentConfiguration(resolveFlags(agentFlags, { commandLine, environment: {} })),
      new Keys(undefined, () => {}),
      {},
      await network.transport({ host: '127.0.0.1', port: 0 }),
    )
    onTestFinished(() => list.shutdown())
    expect((await list.join(['127.0.0.2'], { retry: false })).joined).toBe(1)
  },
)
