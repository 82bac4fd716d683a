import { ourRules } from '@hearsay/memberlist/engine'
import {
  ACK,
  INDIRECT_PING,
  MessageCursor,
  NACK,
  PacketOpener,
  PING,
} from '@hearsay/memberlist/wire'
import { inTheClear } from '../../packages/simulator/src/messages.ts'
import type { RunEvent } from '../../packages/simulator/src/run.ts'
import type { Scenario, Step } from '../../packages/simulator/src/scenario.ts'
import { simulate } from '../../packages/simulator/src/simulate.ts'
import { bareScenario } from './base.ts'

export const ZONES = 3
export const NEWS_EVERY_MS = 4_000
export const OUTAGE_MS = 120_000
export const RECOVERY_MS = 300_000

export interface ZonesTask {
  readonly kind: 'zones'
  readonly nodes: number
  readonly seed: number
  readonly hasPolicy: boolean
  /** Metadata changes for so long, or one zone has this fault. */
  readonly load: number | 'partition' | 'crash'
}

export interface ZonesOutcome {
  /** Bytes between zones. */
  readonly bytes: Readonly<Record<'gossip' | 'onProbes' | 'pushPull' | 'probes', number>>
  /** For each change of metadata: how long until all others had it. Infinity: never. */
  readonly newsMs: readonly number[]
  /** After the fault ended: how long until all agreed for good. Undefined: never. */
  readonly healedMs: number | undefined
  /** Failures that members of the unharmed zones declared about each other. */
  readonly falseFailures: number
}

export function measureZones(task: ZonesTask): ZonesOutcome {
  const watch = new ZoneWatch(task.nodes)
  const { measures } = simulate(scenarioOf(task), task.seed, { observe: watch.observe })
  const { bytes, news, falseFailures } = watch
  const newsMs = [...news.values()].map(({ tookMs }) => tookMs)
  return { bytes, newsMs, healedMs: measures.convergenceMs, falseFailures }
}

function scenarioOf({ nodes, hasPolicy, load }: ZonesTask): Scenario {
  // Without compression, the news that rides on a probe can be told from the probe.
  const common = {
    rules: ourRules,
    settings: { enableCompression: false },
    ...(hasPolicy && { zones: ZONES }),
  }
  if (typeof load === 'number') {
    const steps = Array.from({ length: load / NEWS_EVERY_MS }, (_, index): Step => {
      const at = index * NEWS_EVERY_MS
      return { at: [at, at + 1_000], do: 'update-meta', who: [index % nodes], bytes: 64 }
    })
    return bareScenario(nodes, load + NEWS_EVERY_MS, { ...common, steps })
  }
  const who = Array.from({ length: nodes / ZONES }, (_, index) => index * ZONES)
  const fault: Step =
    load === 'crash'
      ? { at: 0, do: 'crash', who, downMs: OUTAGE_MS }
      : { at: 0, do: 'partition', who, kind: 'whole' }
  return bareScenario(nodes, OUTAGE_MS, { ...common, steps: [fault], livenessMs: RECOVERY_MS })
}

const probeTypes: ReadonlySet<number> = new Set([PING, INDIRECT_PING, ACK, NACK])

class ZoneWatch {
  readonly bytes = { gossip: 0, onProbes: 0, pushPull: 0, probes: 0 }
  /** By the member that changed. Each changes once at most. */
  readonly news = new Map<number, { readonly at: number; heard: number; tookMs: number }>()
  falseFailures = 0
  private readonly nodes: number
  private readonly opener = new PacketOpener()
  private readonly cursor = new MessageCursor()

  constructor(nodes: number) {
    this.nodes = nodes
  }

  readonly observe = (event: RunEvent): void => {
    if (event.type === 'told') this.told(event)
    if (event.type !== 'sent' && event.type !== 'stream') return
    if (event.from % ZONES === event.to % ZONES) return
    if (event.type === 'sent') this.countPacket(event.bytes)
    else if (event.kind !== 'ping' && event.phase !== 'opened') this.bytes.pushPull += event.bytes
  }

  private countPacket(packet: Uint8Array): void {
    const { opener, cursor, bytes } = this
    opener.open(packet, inTheClear)
    cursor.reset(opener.bytes, opener.start, opener.end)
    cursor.next()
    if (probeTypes.has(cursor.type)) {
      const probe = 1 + cursor.end - cursor.start
      bytes.probes += probe
      bytes.onProbes += packet.length - probe
    } else bytes.gossip += packet.length
  }

  private told({ event, member, subject, at }: Extract<RunEvent, { type: 'told' }>): void {
    if (event === 'fail' && member % ZONES !== 0 && subject % ZONES !== 0) this.falseFailures++
    if (event !== 'update') return
    const change = this.news.get(subject) ?? { at, heard: 0, tookMs: Number.POSITIVE_INFINITY }
    this.news.set(subject, change)
    if (++change.heard === this.nodes) change.tookMs = at - change.at
  }
}
