import { single, someOf, toggle, wholeNumber } from '../../configuration/flag.ts'
import { eventLine } from '../../contract/event-line.ts'
import { type AgentEvent, eventSchema } from '../../contract/schemas.ts'
import { follow, reconnectFlag } from '../client/follower.ts'
import { clientCommand } from './command.ts'

const names = eventSchema.options.flatMap(({ shape }) => shape.event.options as string[])

const flags = {
  replay: toggle("print the agent's stored events first"),
  only: single('EVENTS', 'only these event types, such as join,fail', someOf(names)),
  count: single('N', 'exit after this many events', wholeNumber(1, 1_000_000_000)),
  reconnect: reconnectFlag,
}

export const events = clientCommand({
  description:
    'Exits with 0 when the agent leaves the cluster. If the connection breaks, the command reconnects and continues with the events that the agent kept.',
  flags,
  examples: [
    ['hearsay events', 'print all new events'],
    [
      'hearsay events --replay --only join,fail,leave -o ndjson',
      'print membership changes as JSON lines',
    ],
  ],
  streams: () => true,
  run: async ({ client, output, io: { interrupted }, values }) => {
    const { count, only, reconnect, replay } = values
    let shown = 0
    const followed = {
      path: '/v1/events',
      lastId: replay ? '0' : undefined,
      isLast: (data: string) => (JSON.parse(data) as AgentEvent).event === 'left',
    }
    for await (const { data } of follow(client, followed, reconnect, interrupted)) {
      const event = JSON.parse(data) as AgentEvent
      if (only !== undefined && !only.includes(event.event)) continue
      if (output.format === 'table') output.line(eventLine(event, output.paint))
      else output.json(event)
      if (++shown === count) return
    }
  },
})
