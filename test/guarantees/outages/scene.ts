import type { Deployment } from '../../../packages/toolkit/src/testing/deployment.ts'
import type { VirtualProcess } from '../../../packages/toolkit/src/testing/virtual-process.ts'

/** A cluster from which one process is about to be taken away. */
export interface Scene {
  readonly world: Deployment
  readonly all: readonly VirtualProcess[]
  readonly victim: VirtualProcess
  readonly others: readonly VirtualProcess[]
  /** Whether the victim's monotonic clock stands still during this outage. */
  readonly stopsClock: boolean
  readonly fail: (text: string) => void
}

/** Uses a feature as an application does, and checks what the manual promises after an outage. */
export interface Use {
  /** Starts work on each process shortly before the outage. The work must end afterwards. */
  begin?(process: VirtualProcess): unknown
  /** Runs on each process's own thread, at least once during the outage. */
  step?(process: VirtualProcess): unknown
  /** Like `step`, but runs exactly once on each process. */
  once?(process: VirtualProcess): unknown
  /** Says what has not recovered yet. It makes no call, because a call could repair the fault. */
  unsettled?(): string | undefined
  /** Checks the recovered cluster by calling it. */
  probe?(): Promise<void>
}

/** Each entry names the methods of the cluster, or the entry points, that it stands for. */
export type Uses = Readonly<
  Record<string, { readonly covers: readonly string[]; start(scene: Scene): Promise<Use> | Use }>
>

/** Describes the first process whose view is not the expected one. */
export function differing(
  all: readonly VirtualProcess[],
  what: string,
  viewOf: (process: VirtualProcess) => unknown,
  expected: unknown,
): string | undefined {
  const wanted = JSON.stringify(expected)
  for (const process of all) {
    const view = JSON.stringify(viewOf(process))
    if (view !== wanted) return `${process.name} has ${what} ${view}, not ${wanted}`
  }
  return undefined
}

export function expectSame(
  { fail }: Scene,
  what: string,
  actual: unknown,
  expected: unknown,
): void {
  const [given, wanted] = [JSON.stringify(actual), JSON.stringify(expected)]
  if (given !== wanted) fail(`${what}: ${given}, not ${wanted}`)
}

/** Returns a rejection handler that accepts only errors with one of the codes. */
export function allowing(...codes: readonly string[]): (error: unknown) => undefined {
  return (error) => {
    if (error instanceof Error && 'code' in error && codes.includes(String(error.code))) return
    throw error
  }
}

/** Creates one value for each process, and returns the function that looks it up. */
export function perProcess<Value>(
  all: readonly VirtualProcess[],
  create: (process: VirtualProcess) => Value,
): (process: VirtualProcess) => Value {
  const values = all.map(create)
  return (process) => values[all.indexOf(process)]
}

export function sleepAt({ runtime }: VirtualProcess, durationMs: number): Promise<void> {
  return new Promise((resolve) => runtime.clock.after(durationMs, resolve))
}
