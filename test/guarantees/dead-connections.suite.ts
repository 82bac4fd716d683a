// Every coordinator leaves dead connections behind, and does not take a slow server for a dead one.
import { setTimeout as sleep } from 'node:timers/promises'
import { kubernetes } from 'hearsay/kubernetes'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { ATTEMPT_MS } from '../../packages/toolkit/src/leases/store/attempt.ts'
import { startPostgres } from '../support/index.ts'
import { variants } from '../support/variants.ts'
import { coordinatorAt } from './coordinators/clients.ts'
import { firewallBefore } from './coordinators/firewall.ts'
import { startKubernetes } from './coordinators/local-kubernetes.ts'
import { LocalMongodb } from './coordinators/local-mongodb.ts'
import { LocalMysql } from './coordinators/local-mysql.ts'
import type { ReplicaOptions } from './coordinators/replica.ts'
import { network, startReplica, urlOf } from './coordinators/replicas.ts'
import { atPort } from './coordinators/server-name.ts'
import { connect, job, never, patiently, unique } from './coordinators/support.ts'

/** The databases' default, which leaves time for two attempts at a renewal, but not for three. */
const LEASE_MS = 8_000
const TIMEOUT_MS = 500
/** MongoDB's driver needs at least 5 s to notice dead connections by itself. */
const SECOND_ATTEMPT_MS = 4_000

interface Server {
  readonly port: number
  optionsAt(port: number, leaseMs: number): ReplicaOptions
}

function database(server: { port: number; url: string }, parameters = ''): Server {
  return {
    port: server.port,
    optionsAt: (port, leaseMs) => ({
      database: [atPort(urlOf(server), port) + parameters, { leaseMs }],
    }),
  }
}

const engines: Record<string, () => Promise<Server>> = {
  PostgreSQL: async () => database(await startPostgres()),
  MySQL: async () => database(await LocalMysql.create('MySQL', network.gateway)),
  // Without the parameter, the driver goes on to the address that the replica set lists.
  MongoDB: async () =>
    database(await LocalMongodb.create(1, network.gateway), '&directConnection=true'),
  Kubernetes: async () => {
    const { access } = await startKubernetes(network.gateway)
    return {
      port: Number(new URL(access.url).port),
      optionsAt: (port, leaseMs) => ({
        kubernetes: { ...access, url: `https://${network.gateway}:${port}`, leaseMs },
        cluster: { join: [] },
      }),
    }
  },
}

const coordinatorOf = (options: ReplicaOptions) =>
  options.database ? coordinatorAt(...options.database) : kubernetes(options.kubernetes)
const times = <Result>(count: number, call: (index: number) => Result) =>
  Promise.all(Array.from({ length: count }, (_, index) => call(index)))

describe.each(variants('PostgreSQL', 'MySQL', 'MongoDB', 'Kubernetes'))(
  'the %s coordinator',
  (engine) => {
    let server: Server
    beforeAll(async () => {
      server = await engines[engine]()
      // The first connection creates the tables, and a new Role of Kubernetes takes effect late.
      const coordinator = coordinatorOf(server.optionsAt(server.port, LEASE_MS))
      await vi.waitFor(
        async () => (await connect(coordinator)).leases.claim(job, never()),
        patiently,
      )
    })

    /** Holds two leases, and has more connections than a renewal of both needs. */
    async function holdingBehindFirewall() {
      const firewall = await firewallBefore(server.port)
      const coordinator = coordinatorOf(server.optionsAt(firewall.port, 600_000))
      const { leases, close } = await connect(coordinator, unique(), vi.fn())
      const requests = ['a', 'b'].map((name) => ({ name, holder: 'one' }))
      const grants = await leases.acquire(requests, never())
      const held = requests.map((each, index) => ({ ...each, token: 0n, ...grants[index] }))
      const claim = (signal: AbortSignal) => leases.claim({ ...job, name: unique() }, signal)
      const lock = (signal: AbortSignal) => leases.acquire([{ ...job, name: unique() }], signal)
      const renew = (signal: AbortSignal) => leases.renew(held, signal)
      // The delay makes the calls overlap, so that the pool opens all its connections.
      firewall.delayMs = 50
      for (let round = 0; round < 4; round++) {
        await Promise.all([
          times(12, () => claim(never())),
          times(8, () => lock(never())),
          renew(never()),
        ])
      }
      firewall.delayMs = 0
      expect(firewall.countOpen()).toBeGreaterThanOrEqual(4)
      return { firewall, claim, renew, close }
    }

    describe.concurrent('after a firewall has forgotten its connections,', () => {
      it('renews leases at the second attempt', async () => {
        const { firewall, renew } = await holdingBehindFirewall()
        firewall.forget()
        await expect(renew(AbortSignal.timeout(TIMEOUT_MS))).rejects.toThrow('no answer in time')
        expect(await renew(AbortSignal.timeout(SECOND_ATTEMPT_MS))).toEqual([true, true])
      })

      it('renews leases at the second attempt, if the first began just before', async ({
        expect,
      }) => {
        const { firewall, claim, renew } = await holdingBehindFirewall()
        const { replies } = firewall
        firewall.delayMs = 60_000
        const timeout = new AbortController()
        const startedAt = performance.now()
        const first = renew(timeout.signal)
        await expect.poll(() => firewall.replies).toBeGreaterThan(replies)
        firewall.delayMs = 0
        await claim(never())
        firewall.forget()
        // The cut has to lie in the first half of the attempt, however busy the machine is.
        await sleep(TIMEOUT_MS + performance.now() - startedAt)
        timeout.abort()
        await expect(first).rejects.toThrow('no answer in time')
        expect(await renew(AbortSignal.timeout(SECOND_ATTEMPT_MS))).toEqual([true, true])
      })

      it.each([
        [1, TIMEOUT_MS],
        [20, ATTEMPT_MS],
      ])(
        'grants claims at the second attempt, if %i at once time out after %i ms',
        async (count, timeoutMs) => {
          const { firewall, claim } = await holdingBehindFirewall()
          const claimTwice = async () => {
            await expect(claim(AbortSignal.timeout(timeoutMs))).rejects.toThrow('no answer in time')
            return claim(AbortSignal.timeout(SECOND_ATTEMPT_MS))
          }
          firewall.forget()
          expect(await times(count, claimTwice)).toEqual(Array(count).fill(true))
        },
      )

      it('closes the old and the new connections when it is closed', async ({ expect }) => {
        const { firewall, renew, close } = await holdingBehindFirewall()
        firewall.forget()
        await renew(AbortSignal.timeout(TIMEOUT_MS)).catch(() => undefined)
        await renew(never())
        await close()
        await expect.poll(firewall.countOpen).toBe(0)
      })

      it('keeps the singletons of a process running', async ({ expect }) => {
        const firewall = await firewallBefore(server.port)
        const options = server.optionsAt(firewall.port, LEASE_MS)
        const replica = await startReplica(1, { HEARSAY_LABEL: unique() }, options)
        firewall.delayMs = 50
        await times(2, (index) => replica.call('singleton', `singleton ${index}`))
        await expect.poll(() => replica.call('running')).toHaveLength(2)
        await times(36, () =>
          Promise.all([replica.call('claim', unique()), replica.call('lock', 60_000, unique())]),
        )
        firewall.delayMs = 0
        firewall.forget()
        // Only a renewal after the cut can make a lease last this long.
        await sleep(LEASE_MS)
        expect(replica.events.map(({ change }) => change)).toEqual([1, 1])
      })
    })

    describe.concurrent('when its server is only slow,', () => {
      /** Starts a claim every 10 ms for 6 s. Each gives up before a reply can arrive. */
      async function flood(claim: (signal: AbortSignal) => Promise<boolean>) {
        await times(600, async (index) => {
          await sleep(10 * index)
          await claim(AbortSignal.timeout(TIMEOUT_MS)).catch(() => undefined)
        })
      }

      it('opens few connections, although every claim times out', async () => {
        const { firewall, claim } = await holdingBehindFirewall()
        const [before, since] = [firewall.opened, performance.now()]
        firewall.delayMs = TIMEOUT_MS + 200
        await flood(claim)
        const perSecond = (firewall.opened - before) / ((performance.now() - since) / 1_000)
        expect(perSecond).toBeLessThan(8)
      })

      it('keeps renewing leases, although every claim times out', async () => {
        const { firewall, claim, renew } = await holdingBehindFirewall()
        firewall.delayMs = TIMEOUT_MS + 200
        const flooding = flood(claim)
        const renewals = []
        while (renewals.length < 6) {
          renewals.push(await renew(AbortSignal.timeout(Math.floor(LEASE_MS / 3))).catch(String))
        }
        await flooding
        expect(renewals).toEqual(Array(6).fill([true, true]))
      })
    })
  },
)
