import type { ChildProcess } from 'node:child_process'
import { resolve } from 'node:path'

export interface TaskEvent {
  readonly date: Date
  readonly execution?: { readonly startedAt?: Date }
}

/** What we read of a node-cron task. The last three are not in its types. */
export interface Task {
  readonly name?: string
  getStatus(): string
  on(event: string, listener: (event: TaskEvent) => void): void
  off(event: string, listener: (event: TaskEvent) => void): void
  /** Only a background task has it. */
  readonly taskPath?: string
  readonly forkProcess?: ChildProcess
  readonly options?: { readonly maxRandomDelay?: number }
}

interface Registry {
  readonly getTasks?: () => ReadonlyMap<string, Task>
}

let imported: Promise<unknown> | undefined

/** node-cron tells a coordinator only the name. Its module and CommonJS builds have a list each. */
export async function tasksNamed(name: string): Promise<Task[]> {
  imported ??= import('node-cron').catch(() => undefined)
  // webpack removes a call of an imported `createRequire` whose argument it does not know.
  const { cache } = process.getBuiltinModule('node:module').createRequire(resolve('package.json'))
  const required = Object.entries(cache)
    .filter(([file]) => /[\\/]node-cron\.c?js$/.test(file))
    .map(([, module]) => module?.exports as unknown)
  const copies = [await imported, ...required] as (Registry | undefined)[]
  const tasks = new Set(copies.flatMap((copy) => [...(copy?.getTasks?.().values() ?? [])]))
  // A request from a background process can arrive after its task was stopped.
  const mayAsk = (task: Task): boolean =>
    task.taskPath !== undefined || task.getStatus() !== 'stopped'
  return [...tasks].filter((task) => task.name === name && mayAsk(task))
}
