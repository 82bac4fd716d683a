// A process of a benchmark that does what its parent says. Messages are `{ op, … }` both ways.
import { fork } from 'node:child_process'
import { once } from 'node:events'

/** Starts a program that calls `serve`. */
export async function startChild(program, given, env = {}) {
  const child = fork(program, given, { env: { ...process.env, ...env } })
  const waiting = new Map()
  child.on('message', (message) => waiting.get(message.op)?.resolve(message))
  child.once('exit', (code) => {
    const error = new Error(`${program} ${given.join(' ')} ended (${code})`)
    for (const { reject } of waiting.values()) reject(error)
  })
  const next = (op) => new Promise((resolve, reject) => waiting.set(op, { resolve, reject }))
  const ended = once(child, 'exit')
  return {
    about: (await next('ready')).result,
    next,
    call: async (op, values = {}) => {
      const answer = next(op)
      child.send({ op, ...values })
      return (await answer).result
    },
    end: async (signal = 'SIGKILL') => {
      child.kill(signal)
      await ended
    },
  }
}

/** Answers the parent's calls, and `cpu` with the seconds used so far. */
export function serve(operations, about) {
  const all = { ...operations, cpu }
  process.on('message', async ({ op, ...given }) => {
    process.send({ op, result: await all[op](given) })
  })
  process.on('disconnect', () => process.exit())
  process.send({ op: 'ready', result: about })
}

export async function cpuOf(children) {
  const all = await Promise.all(children.map((each) => each.call('cpu')))
  return all.reduce((sum, each) => sum + each)
}

function cpu() {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000_000
}
