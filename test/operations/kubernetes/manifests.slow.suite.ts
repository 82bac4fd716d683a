// The shipped manifests on two real Kubernetes nodes: the agents, and the production example with
// each of its coordinators. All three go through each event together, under traffic.
import { randomBytes } from 'node:crypto'
import { Resolver } from 'node:dns/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeAll, expect, it } from 'vitest'
import { blockOf } from '../../applications/shutdown/pages.ts'
import { defer, startPostgres, until } from '../../support/index.ts'
import { agents } from './agents.ts'
import { chat } from './chat.ts'
import { type Cluster, startCluster, TIMEOUT } from './cluster.ts'
import type { Entry } from './ledger.ts'
import { admitOnly, CONTROL_PLANE, NODES, setCable } from './network.ts'
import { readKernelSettings } from './node.ts'
import { patiently } from './patiently.ts'
import { type Fault, inNamespace, type Pod, Workload } from './workload.ts'

/** How long a node stays away after Kubernetes has noticed. That outlasts three failed probes. */
const OUTAGE_MS = 30_000
/** What a process logs when it knows of a loss, or fears one. */
const LOSS = /may have been lost|last copy/

const kernelSettings = readKernelSettings()
let cluster: Cluster
let workloads: Workload[]

const onAll = <Result>(work: (workload: Workload) => Promise<Result>) =>
  Promise.all(workloads.map(work))

beforeAll(async () => {
  const { url } = await startPostgres('max_connections=300')
  cluster = await startCluster()
  const all = [agents, await chat('base', url), await chat('coordinator', url)]
  workloads = all.map((each) => new Workload(cluster, each))
  defer(async (hasFailed) => {
    if (!hasFailed) return
    console.log(await cluster.kubectl('get', 'pods', '--all-namespaces', '--output=wide'))
    console.log(await cluster.kubectl('events', '--all-namespaces', '--types=Warning'))
  })
  await onAll((each) => each.apply())
  await onAll((each) => each.settled())
}, 1_800_000)

interface Event {
  /** Divides a workload's pods. Without it, no pod may crash and nothing may be lost. */
  readonly fault?: (pods: Pod[]) => Fault
  /** Whether the manual allows this request to fail. */
  readonly excuses?: (entry: Entry, workload: Workload, service: string) => boolean
  happen(): Promise<unknown>
}

/** Runs clients before, during and after the event, and then checks their ledgers. */
async function underTraffic({ fault, excuses = () => false, happen }: Event): Promise<void> {
  const services = await onAll((each) => each.serviceUrl())
  const traffics = await onAll(async (each) => {
    const pods = await each.settled()
    return each.startTraffic(fault?.(pods))
  })
  const startedAt = Date.now()
  await happen()
  const pods = await onAll((each) => each.settled())
  await Promise.all(traffics.map(({ ledger }) => ledger.goesOn().then(() => ledger.stop())))

  if (fault === undefined) {
    expect.soft(cluster.logs(startedAt).filter((line) => LOSS.test(line))).toEqual([])
  }
  for (const [index, workload] of workloads.entries()) {
    const { ledger, damage } = traffics[index]
    const failed = ledger.entries.filter(({ isRight }) => !isRight)
    console.log(
      `${workload.namespace}: ${failed.length} of ${ledger.entries.length} requests failed`,
    )
    const unexcused = failed.filter((each) => !excuses(each, workload, services[index]))
    expect.soft(unexcused.slice(0, 10).map(describe), workload.namespace).toEqual([])
    let found: string[] = []
    const isWhole = async () => {
      found = await damage(pods[index])
      return found.length === 0 || sleep(1_000, false)
    }
    await until('no damage', isWhole, 20_000).catch((error) => found.push(String(error)))
    expect.soft(found.slice(0, 10), workload.namespace).toEqual([])
  }
}

const describe = ({ sentAt, kind, target, status, body }: Entry) =>
  `${new Date(sentAt).toISOString()} ${kind} at ${target}: ${status} ${body}`

const splitBy = (isVictim: (pod: Pod, index: number) => boolean) => (pods: Pod[]) => ({
  victims: pods.filter(isVictim),
  survivors: pods.filter((pod, index) => !isVictim(pod, index)),
})

async function expectSpread(): Promise<void> {
  for (const pods of await onAll((each) => each.settled())) {
    expect(new Set(pods.map(({ node }) => node)).size).toBe(2)
  }
}

it("the manifests start every workload on both nodes, without changing the kernel's settings", async () => {
  await expectSpread()
  expect(readKernelSettings()).toEqual(kernelSettings)
})

it('the pods listen on exactly the ports that the NetworkPolicy admits', async () => {
  for (const workload of workloads) {
    const [{ name }] = await workload.settled()
    const sockets = async (protocol: string, state: string) => {
      const files = [`/proc/net/${protocol}`, `/proc/net/${protocol}6`]
      const table = await workload.kubectl('exec', name, '--', 'cat', ...files)
      const open = new RegExp(`:([\\dA-F]{4}) 0+:0000 ${state} `, 'g')
      return Array.from(
        table.matchAll(open),
        ([, hex]) => `${Number.parseInt(hex, 16)}/${protocol}`,
      )
    }
    const used = [...(await sockets('tcp', '0A')), ...(await sockets('udp', '07'))]
    const { items } = await workload.get('networkpolicies')
    const admitted = items[0].spec.ingress
      .flatMap(({ ports }) => ports)
      .filter(({ endPort }) => endPort === undefined)
      .map(({ port, protocol }) => `${port}/${protocol.toLowerCase()}`)
    expect(new Set(used), workload.namespace).toEqual(new Set(admitted))
  }
})

it("the manual's `kubectl exec` command inspects the example using only the ports that the NetworkPolicy allows", async () => {
  const [, command] = blockOf('../examples/production/README.md', 'kubectl exec').split('\n')
  for (const workload of workloads.slice(1)) {
    const pods = await workload.settled()
    const [policy] = (await workload.get('networkpolicies')).items
    const addresses = pods.map(({ address }) => address)
    const dropped = await admitOnly(addresses, policy.spec.ingress[0].ports)
    const inspect = (line: string) => cluster.shell(inNamespace(workload.namespace, line))
    // It exits with 0 only if it finds nothing wrong.
    await inspect(command)
    await expect.poll(() => inspect(command.replace('doctor', 'jobs'))).toContain('"report"')
    expect(await dropped()).toBe(0)
  }
})

it('the example loses no data in a rollout', async () => {
  const containers = async () =>
    (await onAll((each) => each.settled())).flat().map(({ container }) => container)
  const old = await containers()
  await underTraffic({ happen: () => onAll((each) => each.rollOut()) })
  expect((await containers()).filter((each) => old.includes(each))).toEqual([])
})

it('the example loses no data while it scales down to one pod, and up again', async () => {
  await underTraffic({ happen: () => onAll((each) => each.scale(1).then(() => each.scale(3))) })
})

it('the example keeps serving and runs nothing twice when a pod is killed', async () => {
  let restartedAt = Number.POSITIVE_INFINITY
  await underTraffic({
    fault: splitBy((_, index) => index === 0),
    // The Service sends requests to the dead pod until Kubernetes has noticed.
    excuses: ({ target, status, sentAt }, _, service) =>
      target === service && status === 0 && sentAt < restartedAt,
    async happen() {
      await onAll(async (each) => {
        const [victim] = await each.pods()
        await each.kill(victim)
        await patiently(
          'its restart',
          async () => (await each.pods())[0].restarts > victim.restarts,
        )
        await each.settled()
      })
      restartedAt = Date.now()
    },
  })
})

it('the example keeps serving and runs nothing twice when a node that hosts two of the three agents is cut off', async () => {
  await expectSpread()
  const [, node] = (await workloads[0].pods()).map((pod) => pod.node).sort()
  const split = splitBy((pod) => pod.node === node)
  let noticedAt = Number.POSITIVE_INFINITY
  await underTraffic({
    fault: split,
    excuses: ({ target, status, sentAt }, _, service) =>
      target === service && status === 0 && sentAt < noticedAt,
    async happen() {
      const victims = (await onAll((each) => each.pods())).flatMap((pods) => split(pods).victims)
      expect(await cluster.addressesInService()).toContain(victims[0].address)
      await setCable(node, 'down')
      defer(() => setCable(node, 'up'))
      await patiently('no Service leads to the node', async () => {
        const addresses = await cluster.addressesInService()
        return victims.every(({ address }) => !addresses.includes(address))
      })
      for (const { address } of victims) await cluster.forgetConnectionsTo(address)
      noticedAt = Date.now()
      await sleep(OUTAGE_MS)
      for (const pods of await onAll((each) => each.pods())) {
        expect.soft(split(pods).survivors.filter(({ isReady }) => !isReady)).toEqual([])
      }
      await setCable(node, 'up')
    },
  })
})

it('the example keeps serving while the Kubernetes API server restarts', async () => {
  let readyAt = Number.POSITIVE_INFINITY
  await underTraffic({
    fault: splitBy(() => false),
    // Where the API server is the coordinator, a purchase waits for its lock, and fails after 20 s.
    excuses: ({ kind, status, sentAt }, { namespace }) =>
      namespace === 'chat-coordinator' && kind === 'purchase' && status === 500 && sentAt < readyAt,
    async happen() {
      await cluster.restartApiServer(() => sleep(5_000))
      readyAt = Date.now()
    },
  })
})

it('the example loses no data while each node is drained in turn', async () => {
  await underTraffic({
    async happen() {
      for (const { name } of NODES) {
        // The second node has all pods by then, so only the budgets keep it from stopping them at once.
        await cluster
          .kubectl('drain', name, TIMEOUT)
          .finally(() => cluster.kubectl('uncordon', name))
        const pods = await onAll((each) => each.settled())
        expect(pods.flat().filter(({ node }) => node === name)).toEqual([])
      }
    },
  })
})

it("a pod joins through the coordinator's member list while DNS has only dead addresses", async () => {
  const chats = workloads.slice(1)
  const nameOf = ({ namespace }: Workload) => `chat-peers.${namespace}.svc.cluster.local`
  const records: Record<string, string[]> = {}
  for (const each of chats) records[nameOf(each)] = (await each.settled()).map((pod) => pod.address)
  cluster.overrideDns(records)
  defer(() => cluster.overrideDns({}))
  await Promise.all(chats.map((each) => each.scale(0)))
  const since = Date.now()
  await Promise.all(chats.map((each) => each.scale(3)))

  const resolver = new Resolver()
  resolver.setServers([CONTROL_PLANE])
  for (const each of chats) {
    expect((await resolver.resolve4(nameOf(each))).sort()).toEqual(records[nameOf(each)].sort())
    for (const { metadata, status } of (await each.get('pods')).items) {
      const { lastTransitionTime } = status.conditions.find(({ type }) => type === 'Ready')
      const { startedAt } = status.containerStatuses[0].state.running
      const tookMs = Date.parse(lastTransitionTime) - Date.parse(startedAt)
      console.log(`${each.namespace}/${metadata.name} was ready after ${tookMs / 1_000} s`)
      // A process that waits for the dead addresses gives up after bootstrapTimeoutMs, which is 60 s.
      expect.soft(tookMs).toBeLessThan(45_000)
    }
  }
  expect(cluster.logs(since).filter((line) => /firewall/i.test(line))).toEqual([])
})

// The example has no map, so this runs a program of its own in the example's image.
it('the pods log a warning when they all stop at once and the last copy of a map is lost', async () => {
  const program = `
    import { joinCluster } from 'hearsay'
    const cluster = await joinCluster({ app: 'shop' })
    cluster.shutDownOnSignal([], { delayMs: 5_000 })
    await cluster.map('carts').set('ann', 1)
    setInterval(() => cluster.members.length === 2 && console.log('together'), 500)`
  const { kubectl, logs } = cluster
  const command = ['node', '--input-type=module', '--eval', program]
  await kubectl('create', 'deployment', 'shop', '--image=chat:1', '--replicas=0', '--', ...command)
  await kubectl('expose', 'deployment/shop', '--cluster-ip=None', '--port=7946')
  const key = `HEARSAY_KEY=${randomBytes(32).toString('base64')}`
  await kubectl('set', 'env', 'deployment/shop', 'HEARSAY_JOIN=shop:7946', key)
  const podsThatSaid = (text: string) =>
    new Set(logs().flatMap((line) => (line.includes(text) ? [line.split(' ')[1]] : []))).size

  await kubectl('scale', 'deployment/shop', '--replicas=2')
  await patiently('both have met', () => Promise.resolve(podsThatSaid('together') === 2))
  await kubectl('scale', 'deployment/shop', '--replicas=0')
  await kubectl('wait', 'pods', '--selector=app=shop', '--for=delete', TIMEOUT)
  expect(podsThatSaid('the last copy of the maps "carts"')).toBeGreaterThan(0)
})
