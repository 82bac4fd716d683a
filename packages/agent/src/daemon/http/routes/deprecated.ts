// A route of hearsay's first release, kept so that its clients still work.
import type { Channel } from 'node:diagnostics_channel'
import { channels, type Endpoint, type PacketKind } from '@hearsay/memberlist'
import { z } from 'zod'
import { addressText } from '../../../configuration/address.ts'
import { count, instant, object, text } from '../../../contract/basic-schemas.ts'
import type { AgentMemberlist } from '../../network/memberlist-port.ts'
import { type Route, route } from '../routing/route.ts'
import { EventStreams, frame } from '../server/event-streams.ts'

const BATCH_MS = 250
const BATCH_ENTRIES = 256
const pingKinds = {
  ping: 'ping',
  'indirect-ping': 'indirect',
  ack: 'answer',
  nack: 'answer',
} as const

const listOf = <Shape extends z.ZodRawShape>(shape: Shape): z.ZodArray<z.ZodObject<Shape>> =>
  z.array(z.object(shape))

const activitySchema = object('Activity', {
  time: instant,
  pings: listOf({
    to: text,
    kind: z.enum(['ping', 'indirect', 'ack', 'answer']),
    roundTripMs: z.number().optional(),
    messages: count.optional(),
  }),
  gossip: listOf({ to: text, messages: count, packets: count, bytes: count }),
  received: listOf({ from: text, packets: count, bytes: count }),
  exchanges: listOf({
    with: text,
    kind: z.enum(['push-pull', 'ping', 'user']),
    durationMs: z.number(),
    failed: z.boolean(),
  }),
  leftOut: count.describe(`Entries beyond the ${BATCH_ENTRIES} of one batch`),
})
type Batch = Omit<z.infer<typeof activitySchema>, 'time'>
type Packet = Endpoint & { bytes: Uint8Array; kind: PacketKind; messages: number }
type Exchange = Endpoint &
  Pick<Batch['exchanges'][number], 'kind' | 'durationMs'> & { error?: unknown }

export function deprecatedRoutes(list: AgentMemberlist): Route[] {
  const streams = new EventStreams('the activity')
  return [
    route({
      call: 'GET /v1/activity',
      summary: 'Deprecated: packets and streams of this member, as server-sent events',
      answer: {
        description: 'Each event adds up a quarter of a second',
        json: activitySchema,
        contentType: 'text/event-stream',
      },
      handle: () =>
        streams.reply((reader) =>
          watchActivity(list, (json) => reader.send(frame(undefined, json))),
        ),
    }),
  ]
}

/**
 * Collects this member's packets, probes and streams from memberlist's diagnostics channels, and
 * sends them in batches until the returned function is called.
 */
function watchActivity(list: AgentMemberlist, send: (json: string) => void): () => void {
  const empty = (): Batch => ({ pings: [], gossip: [], received: [], exchanges: [], leftOut: 0 })
  let batch = empty()
  let entries = 0
  const add = <Entry>(to: Entry[], entry: NoInfer<Entry>): Entry => {
    if (entries++ < BATCH_ENTRIES) to.push(entry)
    else batch.leftOut++
    return entry
  }
  const nameAt = ({ host, port }: Endpoint): string =>
    list.members.find((each) => each.port === port && each.host === host)?.name ??
    addressText(host, port)
  const stops = [
    listen<Packet>(list, channels.packetOut, ({ kind, messages, bytes, ...address }) => {
      const to = nameAt(address)
      if (kind !== 'gossip') {
        add(batch.pings, {
          to,
          kind: pingKinds[kind],
          ...(messages > 1 && { messages: messages - 1 }),
        })
        return
      }
      const sum =
        batch.gossip.find((each) => each.to === to) ??
        add(batch.gossip, { to, messages: 0, packets: 0, bytes: 0 })
      sum.messages += messages
      sum.packets++
      sum.bytes += bytes.length
    }),
    listen<Packet>(list, channels.packetIn, (packet) => {
      const from = nameAt(packet)
      const sum =
        batch.received.find((each) => each.from === from) ??
        add(batch.received, { from, packets: 0, bytes: 0 })
      sum.packets++
      sum.bytes += packet.bytes.length
    }),
    listen<{ to: string; roundTripMs: number }>(list, channels.probe, ({ to, roundTripMs }) => {
      add(batch.pings, { to, kind: 'ack', roundTripMs })
    }),
    listen<Exchange>(list, channels.exchange, ({ kind, durationMs, error, ...address }) => {
      add(batch.exchanges, { with: nameAt(address), kind, durationMs, failed: error !== undefined })
    }),
  ]
  const timer = setInterval(() => {
    if (entries > 0) send(JSON.stringify({ time: new Date(), ...batch }))
    batch = empty()
    entries = 0
  }, BATCH_MS).unref()
  return () => {
    clearInterval(timer)
    for (const stop of stops) stop()
  }
}

/** Listens to a diagnostics channel. All members in a process share it, so we filter by member. */
function listen<Message>(
  list: AgentMemberlist,
  channel: Channel,
  handle: (message: Message) => void,
): () => void {
  const listener = (message: unknown): void => {
    if ((message as { member: string }).member === list.local.name) handle(message as Message)
  }
  channel.subscribe(listener)
  return () => channel.unsubscribe(listener)
}
