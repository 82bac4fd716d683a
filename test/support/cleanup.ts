import { AsyncLocalStorage } from 'node:async_hooks'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** Undoes something. It is told whether the test has failed, so that it can print evidence. */
export type Cleanup = (hasFailed: boolean) => unknown

const scopes = new AsyncLocalStorage<Cleanup[]>()

/**
 * Runs `cleanup` when the current test ends, or the file if this is called in `beforeAll`.
 * Unlike `onTestFinished`, it finds the right one among concurrent tests.
 */
export function defer(cleanup: Cleanup): void {
  scopes.getStore()?.push(cleanup)
}

/** Runs `work`, and then what it has deferred, last first. */
export async function withCleanup<Result>(
  work: () => Promise<Result>,
  hasFailed: () => boolean = () => false,
): Promise<Result> {
  const cleanups: Cleanup[] = []
  let hasThrown = true
  try {
    const result = await scopes.run(cleanups, work)
    hasThrown = false
    return result
  } finally {
    await runAll(cleanups, hasThrown || hasFailed())
  }
}

async function runAll(cleanups: Cleanup[], hasFailed: boolean): Promise<void> {
  const errors: unknown[] = []
  for (let next = cleanups.pop(); next !== undefined; next = cleanups.pop()) {
    try {
      await next(hasFailed)
    } catch (error) {
      errors.push(error)
    }
  }
  if (errors.length > 0) throw errors[0]
}

/** An empty folder that is removed when the test ends. */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-'))
  defer(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }))
  return folder
}
