import { randomBytes } from 'node:crypto'
import { openNativeStore } from '@hearsay/kv'
import { Keyring, Memberlist } from '@hearsay/memberlist'
import {
  DEFAULT_PORT,
  endpointText,
  parseJoinAddress,
  systemClock,
  within,
} from '@hearsay/memberlist/internal'
import type { Discovery } from 'hearsay'
import {
  AddressJoiner,
  type ClusterSettings,
  clusterSettings,
  connectCluster,
  coordinatorFrom,
  findApp,
  Inspector,
  isVisitor,
  sourcesOf,
  visitorName,
} from 'hearsay/internal'
import { CommandFailure, exitCodes, reasonOf } from '../failure.ts'
import { plain } from '../output/color.ts'
import { aborted, type ProcessIo } from '../output/streams.ts'
import { Agent } from './agent.ts'
import { EventLog } from './events/event-log.ts'
import { App } from './http/app.ts'
import { PageFiles } from './http/page/page-files.ts'
import { HttpServer } from './http/server/server.ts'
import { createLog } from './logging/log.ts'
import { drivers } from './network/drivers.ts'
import { Keys } from './network/keys.ts'
import { peersOf } from './network/links.ts'

/** A temporary agent that runs for the duration of one command. */
export interface Visitor {
  readonly name: string
  /** The name of the cluster. */
  readonly label: string
  /** The address of one member of the cluster. */
  readonly contact: string
  /**
   * The base URL of the visitor's HTTP API on loopback, and its token, which only this process
   * knows.
   */
  readonly http: string
  readonly token: string
  /**
   * Opens connections to the members that accept requests, except for other temporary agents.
   * Resolves when each has answered or `waitMs` has passed, which is two seconds by default.
   */
  connected(waitMs?: number): Promise<unknown>
}

const connectMs = 2_000
const leaveMs = 2_000
/**
 * The maximum number of members that the visitor announces itself to directly. The others learn of
 * it by gossip.
 */
const maxGreeted = 64
/**
 * How long the temporary agent of a CLI command keeps reporting a failed process. An application's
 * replicas are usually replaced under new names, so `doctor` would otherwise keep showing old
 * failures.
 */
const recentFailuresMs = 600_000

/**
 * Starts a temporary agent (a visitor), which joins the application's cluster with the
 * application's environment variables, runs the task, and leaves. Like any agent, the visitor is
 * assigned no keys or work. It replicates neither maps nor presence data.
 * @throws CommandFailure with exit code 3 if it finds no process of the application
 */
export async function visit<Result>(
  { environment, interrupted, stderr }: ProcessIo,
  { timeoutMs, whyNoAgent }: { readonly timeoutMs: number; readonly whyNoAgent: string },
  task: (visitor: Visitor) => Promise<Result>,
): Promise<Result> {
  const closes: (() => unknown)[] = []
  const enter = async (): Promise<Visitor> => {
    checkAppName(environment)
    const settings = clusterSettings({ logger: false }, environment)
    const list = await openMember(settings)
    // The command reports problems in its own words, so the member must not print them too.
    list.on('warning', () => {})
    closes.push(() => list.shutdown())
    closes.push(() => list.leave({ timeoutMs: leaveMs }).catch(() => undefined))
    const { cluster, node } = await connectCluster(list, { linkPort: 0, copiesState: false })
    closes.push(() => cluster.leave())
    const joining = join(list, settings, interrupted, closes)
    const hasJoined = await within(
      systemClock,
      timeoutMs,
      Promise.race([joining, aborted(interrupted)]),
    )
    interrupted.throwIfAborted()
    if (hasJoined !== true) throw new Error(`No process answered within ${timeoutMs} ms.`)
    const [contact = ''] = greet(list)

    const store = await openNativeStore()
    closes.push(() => store[Symbol.asyncDispose]())
    const peers = peersOf(list, node)
    const agent = new Agent({
      ...{ list, store, cluster, node, peers, inspector: node.use(Inspector) },
      events: new EventLog(),
      keys: new Keys(undefined, () => {}),
      log: createLog(stderr, { logFormat: 'text', logLevel: 'error' }, plain),
      data: undefined,
      forgetFailedMs: recentFailuresMs,
      isVisitor: true,
      narratesEvents: false,
      onLeaveAsked: () => {},
    })
    closes.push(() => agent[Symbol.dispose]())
    const token = randomBytes(24).toString('base64url')
    const report = { store: 'none' as const, values: [], settings: [] }
    const page = new PageFiles(undefined)
    const app = new App({ agent, corsOrigins: [], page, report, token })
    const server = await HttpServer.listen({ host: '127.0.0.1', port: 0 }, app.answer)
    closes.push(() => server[Symbol.asyncDispose]())
    return {
      name: list.local.name,
      label: settings.app,
      contact,
      http: `http://127.0.0.1:${server.bound.port}`,
      token,
      // Any request opens a connection to the member, even if the member has no handler for it.
      connected: (waitMs = connectMs) =>
        Promise.all(peers.names.map((name) => peers.ask(name, 'hearsay:hello', null, waitMs))),
    }
  }
  try {
    return await task(
      await enter().catch((error: unknown) => {
        throw interrupted.aborted ? error : notFound(whyNoAgent, error)
      }),
    )
  } finally {
    while (closes.length > 0) await closes.pop()?.()
  }
}

/**
 * Throws if the application's name is unknown. `clusterSettings` would throw too, but its advice is
 * meant for a programmer, and this cluster may have no program at all.
 */
function checkAppName(environment: ProcessIo['environment']): void {
  if (environment['HEARSAY_LABEL']?.trim()) return
  const { name, problem } = findApp(process.cwd())
  if (problem !== undefined) throw new Error(problem)
  if (name !== undefined) return
  throw new Error('HEARSAY_LABEL is not set, and no package.json here or above names one.')
}

/**
 * Creates the temporary agent's gossip member, with a name and port of its own. The name and ports
 * in the environment belong to the application's process.
 */
async function openMember(settings: ClusterSettings): Promise<Memberlist> {
  const { advertise, app, hosts, keys } = settings
  let failure: unknown
  for (const host of hosts) {
    try {
      return await Memberlist.create({
        ...settings.settings,
        name: visitorName(randomBytes(4).toString('hex')),
        label: app,
        bind: { host, port: 0 },
        ...(keys.length > 0 && { keyring: new Keyring(keys) }),
        ...(advertise?.host !== undefined && { advertise: { host: advertise.host } }),
      })
    } catch (error) {
      failure = error
    }
  }
  throw failure
}

/**
 * Joins the cluster. Resolves as soon as one address answers, because other listed addresses may be
 * dead.
 */
async function join(
  list: Memberlist,
  settings: ClusterSettings,
  signal: AbortSignal,
  closes: (() => unknown)[],
): Promise<true> {
  const { app, coordinator, discovery, port } = settings
  if (discovery.by === 'nobody') throw new Error(`Discovery is off, because ${discovery.why}.`)
  const sources = sourcesOf(settings)
  if (typeof coordinator === 'string') {
    const engine = await coordinatorFrom(coordinator, drivers)
    const connection = await engine.connect({ app, warn: () => {} })
    closes.push(() => connection.close())
    sources.push(connection.discovery)
  }
  const joiner = new AddressJoiner(list, systemClock, port !== undefined)
  const met = new Promise<void>((resolve) =>
    list.on('join', ({ member }) => member.local || resolve()),
  )
  const problemsOf = async (source: Discovery): Promise<string[]> => {
    const addresses = await lookUp(source, list, port, signal)
    const { outcomes } = await joiner.join(addresses)
    return outcomes.flatMap(({ problem }) => problem ?? [])
  }
  const rounds = sources.map((source) =>
    problemsOf(source).catch((error: unknown) => [reasonOf(error)]),
  )
  closes.push(() => Promise.allSettled(sources.map(async (source) => await source.withdraw?.())))
  const problems = await Promise.race([met, Promise.all(rounds)])
  // `met` resolves at the first member in a join reply, but the reply may list more members. Wait
  // until the whole reply has been merged.
  await new Promise((resolve) => setImmediate(resolve))
  if (list.members.length > 1) return true
  const why = (problems ?? []).flat().slice(0, 2)
  throw new Error([`No process of "${app}" was found (${discovery.why}).`, ...why].join(' '))
}

/** @param appPort the gossip port of the application's processes, if it is set */
async function lookUp(
  source: Discovery,
  { local: { name, host, port: ownPort } }: Memberlist,
  appPort: number | undefined,
  signal: AbortSignal,
): Promise<string[]> {
  // The meaning of `port` depends on the discovery source. A source with a `withdraw` method
  // publishes our address, so it needs our own port. Any other source needs the port of the
  // processes that it finds.
  const port = source.withdraw === undefined ? (appPort ?? DEFAULT_PORT) : ownPort
  const addresses = await source.lookup({ name, host, port, signal })
  await source.withdraw?.()
  return addresses.map((address) => {
    if (appPort === undefined) return address
    const parsed = parseJoinAddress(address, appPort)
    return parsed.kind === 'service' ? address : endpointText(parsed.host, parsed.port)
  })
}

/**
 * Joins up to `maxGreeted` members directly, so that they learn of this temporary agent at once.
 * Gossip would take a moment, and members refuse our requests until they know us.
 * @returns the addresses of the members that were contacted
 */
function greet(list: Memberlist): string[] {
  const others = list.members.filter(({ name }) => !isVisitor(name)).slice(0, maxGreeted)
  const addresses = others.map(({ host, port }) => endpointText(host, port))
  list.join(addresses, { retry: false }).catch(() => undefined)
  return addresses
}

function notFound(whyNoAgent: string, error: unknown): CommandFailure {
  return new CommandFailure(
    exitCodes.unreachable,
    'ERR_UNREACHABLE',
    `${whyNoAgent} No application could be joined either. ${reasonOf(error)}`,
    'If the cluster has agents, name a running one with --http, or start one with `hearsay agent`.\n' +
      'To ask an application, run this in its folder and with its variables, such as HEARSAY_KEY and HEARSAY_JOIN. If the program sets the option `app`, set HEARSAY_LABEL to that name.',
  )
}
