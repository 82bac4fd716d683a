// Gossip's goodbye alone frees no lease, and the holder's own word counts only once its process has ended.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { createNetwork, startMember, temporaryFolder, until } from '../../support/index.ts'

it.each(['intact', 'cut', 'reset'])(
  "when a lock holder exits, the next process gets the lock only after the holder's last write, and before the lease expires unless the links are cut (connections: %s)",
  async (links) => {
    const network = await createNetwork()
    const hosts = network.publish(network.hosts(3))
    const file = join(temporaryFolder(), 'writes')
    // Without a link, the holder cannot ask the others to release its lease, which has to run out.
    const env = { ...network.sharedFile, HEARSAY_LEASE_MS: links === 'cut' ? '8000' : '60000' }
    const all = []
    for (const host of hosts) all.push(await startMember({ host, env }))
    await Promise.all(all.map((each) => each.run((cluster) => cluster.ready({ members: 3 }))))
    const [waiter, , holder] = all
    await holder.run((cluster, file) => {
      process.on('exit', () => {
        const { appendFileSync, existsSync } = process.getBuiltinModule('node:fs')
        const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
        while (!existsSync(file)) block(10)
        block(1_500)
        appendFileSync(file, 'listener;')
      })
      return new Promise((held) => void cluster.lock('x', () => new Promise(() => held(undefined))))
    }, file)
    // A firewall drops only what comes in, so it has to stand at the others.
    for (const host of links === 'cut' ? hosts.slice(0, 2) : []) {
      for (const side of ['sport', 'dport'])
        host.drop(`ip saddr ${hosts[2].address} tcp ${side} 8946`)
    }
    await holder.run(() => void setTimeout(() => process.exit(), 100))
    if (links === 'reset') {
      await until('the goodbye', () => waiter.run((cluster) => cluster.members.length === 2))
      expect(hosts[0].shell(`ss --kill --tcp dst ${hosts[2].address}`)).toContain(':8946')
    }
    writeFileSync(file, '')
    await waiter.run((cluster, file) => {
      const write = () => process.getBuiltinModule('node:fs').appendFileSync(file, 'next holder;')
      return cluster.lock('x', write, { timeoutMs: 20_000 })
    }, file)
    expect(readFileSync(file, 'utf8')).toBe('listener;next holder;')
  },
)
