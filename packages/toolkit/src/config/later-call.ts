import { calls } from '../common/calls.generated.ts'
import { HearsayError } from '../common/errors.ts'
import { checkOptions } from './options.ts'
import type { JoinClusterOptions } from './settings.ts'

/**
 * Refuses a later call of `joinCluster` whose options the running cluster does not have. Ignoring
 * them could drop a key or a coordinator, and every replica would then win the same claim.
 * @throws HearsayError ERR_CONFIG, ERR_DATA
 */
export function checkLaterCall(later: JoinClusterOptions, first: JoinClusterOptions): void {
  checkOptions(later)
  const [given, running] = [later, first].map(comparable)
  const ignored = Object.keys(given).filter(
    (option) => given[option] !== undefined && !isSame(given[option], running[option]),
  )
  if (ignored.length === 0) return
  throw new HearsayError(
    'ERR_CONFIG',
    `This process joins once, and joinCluster was called before with another value, or none, for: ${ignored.join(', ')}. ` +
      'That call may come from an imported module or an adapter. Call joinCluster with your options ' +
      'in one module, and import that module first. If you have just edited the options, restart the process.',
  )
}

/** A logger and a coordinator have private state, and a reloaded module creates them anew. */
function comparable(options: JoinClusterOptions): Record<string, unknown> {
  const { name: _, logger, coordinator, ...rest } = calls.copy('joinCluster', options)
  return {
    ...rest,
    logger: logger && true,
    coordinator: typeof coordinator === 'object' ? [coordinator.name] : coordinator,
  }
}

/** Compares plain data. Any two functions count as the same, because a reload creates new ones. */
function isSame(one: unknown, other: unknown): boolean {
  if (typeof one === 'function') return typeof other === 'function'
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) {
    return Object.is(one, other)
  }
  const fields = new Set([...Object.keys(one), ...Object.keys(other)])
  return [...fields].every((field) => isSame(Reflect.get(one, field), Reflect.get(other, field)))
}
