// Joins a cluster as its variables say, and runs the functions that `Member` sends.
import { createRequire } from 'node:module'

const { options, checkout } = JSON.parse(process.argv[2])
const { joinCluster } = checkout
  ? createRequire(`${checkout}/packages/toolkit/package.json`)('hearsay')
  : await import('hearsay')
const cluster = await joinCluster(options)
for (const type of ['join', 'leave', 'fail']) {
  cluster.on(type, ({ member }) => process.send({ type, name: member.name }))
}

export function run(source, args) {
  // Vitest rewrites `import()` in a test, and gives it a path from the repository's root.
  const load = (name) => import(name.replace(/^\/@fs/, '').replace(/^\/node_modules/, '../../..$&'))
  const work = new Function('__vite_ssr_dynamic_import__', `return ${source}`)
  return work(load)(cluster, ...args)
}
