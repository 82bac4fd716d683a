import { ON_BUILD, root, run } from '../../support/index.ts'

/** Writes keys for 3 s, in which the agent's store runs its background work several times. */
export async function writeForAWhile(agent) {
  const until = Date.now() + 3_000
  for (let turn = 0; Date.now() < until; turn++) {
    const response = await agent.fetch(`/v1/kv/key-${turn}`, { method: 'PUT', body: 'value' })
    if (!response.ok) throw new Error(await response.text())
  }
}

/** Runs an example to its end, and returns what it printed. */
export function runExample(name, ...given) {
  return run([process.execPath, ...ON_BUILD, `examples/${name}/main.ts`, ...given], { cwd: root })
}
