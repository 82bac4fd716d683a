import { setTimeout as sleep } from 'node:timers/promises'

const DEADLINE_MS = 90_000

/** Waits until `problems` finds none, and throws the last ones at the deadline. */
export async function untilNone(problems: () => string[] | Promise<string[]>): Promise<void> {
  const deadline = performance.now() + DEADLINE_MS
  for (let found = await problems(); found.length > 0; found = await problems()) {
    if (performance.now() > deadline) throw new Error(found.slice(0, 10).join('\n'))
    await sleep(100)
  }
}
