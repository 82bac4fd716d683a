import type { Step } from '../scenario.ts'
import type { Director } from './director.ts'
import { performForge } from './forge.ts'
import { crash, restart, SEEDS } from './lives.ts'
import {
  performCrash,
  performJoin,
  performLeave,
  performRestartAll,
  performUpgrade,
} from './perform-lives.ts'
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

/** Carries out the step now. */
export function perform(director: Director, step: Step): void {
  switch (step.do) {
    case 'crash':
      performCrash(director, step)
      return
    case 'restart-all':
      performRestartAll(director, step)
      return
    case 'pause':
      performPause(director, step)
      return
    case 'stutter':
      performStutter(director, step)
      return
    case 'slow':
      performSlow(director, step)
      return
    case 'partition':
      performPartition(director, step)
      return
    case 'lossy':
      performLossy(director, step)
      return
    case 'lossy-link':
      performLossyLink(director, step)
      return
    case 'network':
      performNetwork(director, step)
      return
    case 'clock-jump':
      performClockJump(director, step)
      return
    case 'forge':
      performForge(director, step)
      return
    case 'broadcast':
      performBroadcast(director, step)
      return
    case 'send':
      performSend(director, step)
      return
    case 'publish':
      performPublish(director, step)
      return
    case 'update-meta':
      performUpdateMeta(director, step)
      return
    case 'join':
      performJoin(director, step)
      return
    case 'leave':
      performLeave(director, step)
      return
    case 'rolling-upgrade':
      performUpgrade(director, step)
      return
  }
}

/** Ends all faults: connections work again, paused members continue, and stopped members start. */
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
 * If all the seeds are gone for good, members that started later have nobody to join. An operator
 * would restart a seed, so we do.
 */
function reviveOneSeed({ world }: Director): void {
  const seeds = world.members.slice(0, SEEDS)
  if (seeds.some(({ isLive, hasLeft }) => isLive && !hasLeft)) return
  const [first] = seeds
  crash(world, first)
  restart(world, first)
  world.fault([first.index], `${first.name} is started again, as a seed`)
}
