// A process of a benchmark that does what its parent says. Messages are `{ op, … }` both ways.
import { fileURLToPath } from 'node:url'

/** Starts a program that calls `serve`. */
export async function startChild(program, given, env = {}) {
  // Only the parent loads the harness, which is TypeScript, so the children are measured without it.
  await import('../../scripts/typescript.mjs')
  const { Process } = await import('../../test/support/process.ts')
  const path = typeof program === 'string' ? program : fileURLToPath(program)
  const command = [process.execPath, ...process.execArgv, path, ...given]
  const started = new Process(command, { name: path, env: { ...process.env, ...env }, ipc: true })
  started.child.stderr.on('data', (text) => process.stderr.write(text))
  const next = (op) => {
    const since = started.events.length
    return started.until(op, () => started.events.slice(since).find((each) => each.op === op))
  }
  return {
    about: (await next('ready')).result,
    tell: (op, values) => started.child.send({ op, isOneWay: true, ...values }),
    call: async (op, values = {}) => {
      const answer = next(op)
      started.child.send({ op, ...values })
      return (await answer).result
    },
    end: async (signal = 'SIGKILL') => void (await started.stop(signal)),
  }
}

/** Answers the parent's calls, and `cpu` with the seconds used so far. */
export function serve(operations, about) {
  const all = { ...operations, cpu }
  process.on('message', async ({ op, isOneWay, ...given }) => {
    const result = await all[op](given)
    if (!isOneWay) process.send({ op, result })
  })
  process.on('disconnect', () => process.exit())
  process.send({ op: 'ready', result: about })
}

export async function cpuOf(children) {
  const all = await Promise.all(children.map((each) => each.call('cpu')))
  return all.reduce((sum, each) => sum + each)
}

/** The monotonic clock, which all processes of a machine share. */
export function nowMs() {
  return Number(process.hrtime.bigint()) / 1e6
}

function cpu() {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000_000
}
