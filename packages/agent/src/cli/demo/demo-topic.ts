import type { TopicEventJson } from '../../contract/topic-schemas.ts'
import { jsonText, printable } from '../../output/printable.ts'
import { follow } from '../client/follower.ts'
import type { ChildAgent } from './child-agent.ts'
import { clientOf } from './shared-keys.ts'

export const demoPath = '/v1/topics/demo'

/** A message on the demo topic, and the agent that received it. */
export interface ReceivedMessage {
  readonly agent: string
  readonly from: string
  readonly data: unknown
}

/**
 * Subscribes to the demo topic on every agent, and publishes one message through the first agent.
 * The callback receives that message and all later ones.
 */
export async function showTopic(
  agents: readonly ChildAgent[],
  signal: AbortSignal,
  onMessage: (message: ReceivedMessage) => void,
): Promise<void> {
  const listen = async (agent: ChildAgent, opened: () => void): Promise<void> => {
    const followed = { path: demoPath, lastId: undefined, opened }
    for await (const { data } of follow(clientOf(agent, signal), followed, 0, signal)) {
      const event = JSON.parse(data) as TopicEventJson
      if (event.event === 'message')
        onMessage({ agent: agent.name, from: event.from, data: event.data })
    }
  }
  // Errors after the stream has opened are ignored, because the demo invites users to kill agents.
  const subscribe = (agent: ChildAgent) =>
    new Promise<void>((resolve, reject) => void listen(agent, resolve).then(resolve, reject))
  await Promise.all(agents.map(subscribe))
  const first = clientOf(agents[0], signal)
  await first.read(await first.open({ method: 'POST', path: demoPath, json: 'hello, everyone' }))
}

export function messageLine({ agent, from, data }: ReceivedMessage): string {
  const clock = new Date().toISOString().slice(11, 23)
  return `${clock}  topic     ${agent} got ${jsonText(data)} from ${printable(from)}`
}
