/**
 * The files that `npm test` leaves to `npm run check`, so that it stays under a minute. Each feature
 * keeps files with quick tests outside this list.
 */
export const long = [
  // Real processes, and waits on the real clock.
  'packages/agent/test/process/*.test.ts',
  'packages/agent/test/http/{events,kv-watch,server}.test.ts',
  'packages/kv/test/storage/{full-disk,kill}.test.ts',
  'packages/memberlist/test/links/{link-node,link-port}.test.ts',
  'packages/memberlist/test/shell/{loopback,pauses}.test.ts',
  'packages/toolkit/test/{cluster,cluster-calls,map}.test.ts',
  'packages/toolkit/test/adapters/{caches,socket.io}.test.ts',
  'test/{check,examples,public-calls,readme}.test.ts',

  // Simulations with timers or time limits of their own.
  'packages/agent/test/sim/sim.test.ts',
  'packages/kv/test/store/departure.test.ts',
  'packages/toolkit/test/adapters/*-differential.test.ts',
  'test/deployments/*.test.ts',
  'test/leases/*search.test.ts',
]

/**
 * It also leaves out these simulations of large clusters, long times or many seeds. CI runs them on
 * what other checks leave of the processor, so they must not depend on the real clock.
 */
export const simulations = [
  'packages/kv/test/convergence.test.ts',
  'packages/memberlist/test/core/{accuse-again,congestion,healing}.test.ts',
  'packages/memberlist/test/links/{memory,trial}.test.ts',
  'packages/memberlist/test/{shell/bursts,shell/rejoining,shell/seed-restart,wire/lzw}.test.ts',
  'packages/simulator/test/{simulate,scenarios/all,world/zones}.test.ts',
  'packages/toolkit/test/{busy-application,map-deploy,named,objects-life,objects-load,overview}.test.ts',
  'packages/toolkit/test/{objects-cycles,streams-large}.test.ts',
  'packages/toolkit/test/{early-verdicts,starting}.test.ts',
  'packages/toolkit/test/leases/{heal,load,map-writes,memory,recovery,steps,with-coordinator}.test.ts',
  'packages/toolkit/test/leases/{busy,claims,goodbyes,last-copy,store-switch,switch-order}.test.ts',
  'packages/toolkit/test/limiter/{handover,last-seen,outdated-counts,reserves,resets}.test.ts',
  'test/differential/{limiters-virtual,virtual}.test.ts',
  'test/promises/host-states.test.ts',
  'test/store-faults/search.test.ts',
]
