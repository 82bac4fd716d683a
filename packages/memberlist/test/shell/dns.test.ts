import { describe, expect, it, onTestFinished } from 'vitest'
import type { Memberlist, Resolver } from '../../src/index.ts'
import { systemResolver } from '../../src/transport/resolver.ts'
import { startNameServer } from '../transport/dns-server.ts'
import { VirtualCluster } from './virtual-cluster.ts'

const NAME = 'shop.internal'

/** Members on a network in memory that ask a real name server, for which their clock stands still. */
class NamedCluster extends VirtualCluster {
  private readonly asking = new Set<Promise<unknown>>()
  private resolver: Resolver = systemResolver()

  /** @param answer what the name stands for; read at each question */
  async serve(answer: string[]): Promise<void> {
    const server = await startNameServer({ hosts: { [NAME]: answer } })
    onTestFinished(server.close)
    // The machine's own resolver is not asked: it may take longer than the test.
    const lookup = async (): Promise<string[]> => []
    const { addresses, services } = systemResolver({ servers: [server.address], lookup })
    const resolved = async (name: string, signal?: AbortSignal) => {
      const answered = addresses(name, signal)
      this.asking.add(answered)
      return await answered.finally(() => this.asking.delete(answered))
    }
    this.resolver = { addresses: resolved, services }
  }

  /** Starts a member that joins whoever the name stands for, as a pod does. */
  async startPod(host: string): Promise<Memberlist> {
    const list = await this.start(host, { at: { host, port: 7946 }, resolver: this.resolver })
    // That nobody is there yet is no failure: it goes on looking.
    list.join([NAME]).catch(() => undefined)
    return list
  }

  async meet(...lists: readonly Memberlist[]): Promise<void> {
    const names = lists.map(({ local }) => local.name).sort()
    const haveMet = () =>
      lists.every(
        ({ members }) =>
          members
            .map(({ name }) => name)
            .sort()
            .join() === names.join(),
      )
    for (let turn = 0; !haveMet(); turn++) {
      if (turn === 600) throw new Error(`${names.join()} did not meet within a minute`)
      await this.elapse(100)
      await Promise.allSettled(this.asking)
    }
  }
}

describe.each([
  ['IPv4', '10.0.0.'],
  ['IPv6 alone', 'fd00::'],
])('members that join through a DNS name, using %s,', (_, network) => {
  const [first, second, third] = ['1', '2', '3'].map((end) => network + end)

  it("find each other while the name's DNS records are being added and removed", async () => {
    await using cluster = new NamedCluster()
    const answer: string[] = []
    await cluster.serve(answer)
    // Both are there before the name stands for anybody; then each finds only one of them.
    const a = await cluster.startPod(first)
    const b = await cluster.startPod(second)
    await cluster.elapse(1_000)
    expect(a.members).toHaveLength(1)
    answer.push(first)
    await cluster.meet(a, b)
    // The name forgets who is there, and lists a new one before the others.
    answer.splice(0, 1, third, second)
    const c = await cluster.startPod(third)
    await cluster.meet(a, b, c)
    // One leaves, and is still listed for a while.
    await cluster.finish(b.leave())
    await b.shutdown()
    await cluster.meet(a, c)
    const again = await cluster.startPod(second)
    await cluster.meet(a, c, again)
  })
})
