import type { TopicEventJson } from '../../contract/topic-schemas.ts'
import { jsonText, printable } from '../../output/printable.ts'
import { follow } from '../client/follower.ts'
import type { ChildAgent } from './child-agent.ts'
import { clientOf } from './shared-keys.ts'

export const demoPath = '/v1/topics/demo'

/** A message of the topic, as one agent got it. */
export interface Heard {
  readonly agent: string
  readonly from: string
  readonly data: unknown
}

/**
 * Subscribes at every agent, and publishes one message at the first. `heard` gets that one, and
 * all that anybody publishes later.
 */
export async function showTopic(
  agents: readonly ChildAgent[],
  signal: AbortSignal,
  heard: (message: Heard) => void,
): Promise<void> {
  const listen = async (agent: ChildAgent, opened: () => void): Promise<void> => {
    const followed = { path: demoPath, lastId: undefined, opened }
    for await (const { data } of follow(clientOf(agent, signal), followed, 0, signal)) {
      const event = JSON.parse(data) as TopicEventJson
      if (event.event === 'message')
        heard({ agent: agent.name, from: event.from, data: event.data })
    }
  }
  // A stream that ends later is no failure: agents are there to be killed.
  const subscribe = (agent: ChildAgent) =>
    new Promise<void>((resolve, reject) => void listen(agent, resolve).then(resolve, reject))
  await Promise.all(agents.map(subscribe))
  const first = clientOf(agents[0], signal)
  await first.read(await first.open({ method: 'POST', path: demoPath, json: 'hello, everyone' }))
}

export function heardLine({ agent, from, data }: Heard): string {
  const clock = new Date().toISOString().slice(11, 23)
  return `${clock}  topic     ${agent} got ${jsonText(data)} from ${printable(from)}`
}
