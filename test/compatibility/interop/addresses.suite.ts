import { clusterTest } from './support/cluster.ts'

const skip = !(process.platform === 'linux')

clusterTest(
  'a Go member that is bound to all addresses works even though its replies come from a different address',
  { skip },
  async (cluster) => {
    // To 127.0.0.2 the kernel sends from 127.0.0.1.
    const go = await cluster.go('go', {
      bind: { host: '0.0.0.0' },
      config: { AdvertiseAddr: '127.0.0.3' },
    })
    const node = await cluster.node('node', {
      bind: { host: '127.0.0.2' },
      settings: { disableTcpPings: true },
    })
    await node.join(go)
    await cluster.converged()
    await node.ping(go)
    await go.ping(node)
  },
)
