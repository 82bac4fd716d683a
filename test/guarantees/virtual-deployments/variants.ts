// Mixes processes of the last release into a plan.
import { Generator } from '@hearsay/virtual'
import type { Episode, Plan } from './plan.ts'

const LARGEST_DEPLOY = 7
/** The default store is for one host, whose processes stall but are never split. */
const FAULTS_OF_ONE_HOST = ['one blocked thread', 'blocked threads', 'pause', 'blocking steps']

/** A plan that stays on the default store rolls from or to the vote. The others share a coordinator. */
export function withLastRelease(seed: number, plan: Plan): Plan {
  const isRolled = plan.store === 'default' && !plan.episodes.some(isMove)
  const isSmall = plan.size <= LARGEST_DEPLOY && plan.line === undefined
  return isRolled && isSmall ? withVote(seed, plan) : onOneCoordinator(seed, plan)
}

export function runsLastRelease({ lastRelease, store, episodes }: Plan): boolean {
  const rollsBack = episodes.some(({ change }) => change === 'move to the vote')
  return lastRelease !== undefined || store === 'vote' || rollsBack
}

function isMove({ change }: Episode): boolean {
  return change?.startsWith('move') === true
}

/**
 * The releases meet in an upgrade, in a rollback, or in turns. A restart comes first, so that they
 * meet even if the plan has no other change.
 */
function onOneCoordinator(seed: number, plan: Plan): Plan {
  const lastRelease = (['first', 'later', 'every second'] as const)[Math.floor(seed / 3) % 3]
  const deploy = plan.size > LARGEST_DEPLOY ? [] : [{ change: 'one restart', faults: [] }]
  const episodes = plan.episodes.map((each) =>
    isMove(each) ? { ...each, change: 'rolling deploy' } : each,
  )
  return { ...plan, store: 'named', lastRelease, episodes: [...deploy, ...episodes] }
}

/** An upgrade and a rollback, in either order, replace the plan's episodes. */
function withVote(seed: number, plan: Plan): Plan {
  const draws = new Generator(seed, 'vote')
  const [upgrade, rollback] = ['move to the default store', 'move to the vote'].map((change) => ({
    change,
    faults: draws.chance(0.4) ? [draws.pick(FAULTS_OF_ONE_HOST)] : [],
  }))
  const beginsWithVote = draws.chance(0.6)
  return {
    ...plan,
    store: beginsWithVote ? 'vote' : 'default',
    // A process waits for its own lease after a voter has failed.
    leasesMs: plan.leasesMs.slice(0, 1),
    roundTripMs: 0,
    dnsLagMs: 0,
    dnsOutageMs: 0,
    thread: true,
    episodes: beginsWithVote ? [upgrade, rollback] : [rollback, upgrade],
  }
}
