import type { Step } from '../scenario.ts'
import type { Director, Perform } from './director.ts'
import { performForge } from './forge.ts'
import { crash, restart, SEEDS } from './lifecycle.ts'
import {
  performCrash,
  performJoin,
  performLeave,
  performRestartAll,
  performUpgrade,
} from './perform-lifecycle.ts'
import {
  performBroadcast,
  performPublish,
  performSend,
  performUpdateMeta,
} from './perform-messages.ts'
import {
  performLossy,
  performLossyLink,
  performNetwork,
  performPartition,
  performSlow,
} from './perform-network.ts'
import { performClockJump, performPause, performStutter } from './perform-process.ts'

const performers: { readonly [Kind in Step['do']]: Perform<Kind> } = {
  crash: performCrash,
  'restart-all': performRestartAll,
  pause: performPause,
  stutter: performStutter,
  slow: performSlow,
  partition: performPartition,
  lossy: performLossy,
  'lossy-link': performLossyLink,
  network: performNetwork,
  'clock-jump': performClockJump,
  forge: performForge,
  broadcast: performBroadcast,
  send: performSend,
  publish: performPublish,
  'update-meta': performUpdateMeta,
  join: performJoin,
  leave: performLeave,
  'rolling-upgrade': performUpgrade,
}

/** Carries out the step now. */
export function perform<Kind extends Step['do']>(
  director: Director,
  step: Extract<Step, { do: Kind }> & { do: Kind },
): void {
  performers[step.do](director, step)
}

/**
 * Ends all faults: connections work again, paused members continue, and pending restarts happen
 * now.
 */
export function endFaults(director: Director): void {
  const { world } = director
  director.isOver = true
  world.fault([], 'all faults are healed')
  world.network.heal()
  for (const member of world.members) member.wake()
  for (const start of [...director.starting.values()]) start()
  reviveOneSeed(director)
}

/**
 * If no seed is running when the faults end, a member that knows only the seeds' addresses can
 * never join. An operator would restart a seed, so the simulator does too.
 */
function reviveOneSeed({ world }: Director): void {
  const seeds = world.members.slice(0, SEEDS)
  if (seeds.some(({ isLive, hasLeft }) => isLive && !hasLeft)) return
  const [first] = seeds
  crash(world, first)
  restart(world, first)
  world.fault([first.index], `${first.name} is started again, as a seed`)
}
