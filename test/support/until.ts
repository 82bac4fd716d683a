import { setTimeout as sleep } from 'node:timers/promises'

const PATIENCE_MS = 90_000
const POLL_MS = 100

type Falsy = false | undefined | null | 0 | ''

/** Waits until `find` gives something truthy, and returns it. */
export async function until<Found>(
  what: string | (() => string),
  find: () => Found | Falsy | Promise<Found | Falsy>,
  limitMs = PATIENCE_MS,
): Promise<Found> {
  const deadline = performance.now() + limitMs
  for (;;) {
    const found = await find()
    if (found) return found
    if (performance.now() > deadline) {
      throw new Error(`Not within ${limitMs} ms: ${typeof what === 'string' ? what : what()}`)
    }
    await sleep(POLL_MS)
  }
}

/** Waits until `problems` finds none, and throws the last ones at the deadline. */
export async function untilNone(problems: () => string[] | Promise<string[]>): Promise<void> {
  let found: string[] = []
  const isNone = async (): Promise<boolean> => {
    found = await problems()
    return found.length === 0
  }
  await until(() => found.slice(0, 10).join('\n'), isNone)
}

/** Waits until `check` no longer throws, and returns its result. */
export async function eventually<Result>(
  what: string,
  check: () => Result | Promise<Result>,
  limitMs = 10_000,
): Promise<Result> {
  let last: unknown
  const attempt = async (): Promise<[Result] | undefined> => {
    try {
      return [await check()]
    } catch (error) {
      last = error
      return undefined
    }
  }
  const [result] = await until(() => `${what}: ${String(last)}`, attempt, limitMs)
  return result
}
