import { fitsJson } from '../codec/values.ts'
import { calls } from '../common/calls.generated.ts'
import { HearsayError } from '../common/errors.ts'
import { isAddressList } from '../discovery/custom.ts'
import { isObject, refuse } from './readers.ts'
import type { JoinClusterOptions } from './settings.ts'

/**
 * Checks the options' types, and what the types do not express. Values that are parsed from text
 * are checked by their parser.
 * @throws HearsayError ERR_CONFIG, ERR_DATA
 */
export function checkOptions(options: JoinClusterOptions): void {
  if (!isObject(options)) refuse('The argument of joinCluster', 'an object', options)
  calls.check('joinCluster', [options])
  // Null would count as absent, so a key that failed to load would turn encryption off.
  const [absent] = Object.entries(options).find(([, given]) => given === null) ?? []
  if (absent !== undefined && !MAY_BE_NULL.test(absent))
    refuse(`\`${absent}\``, 'set or left out', null)
  const { name, join, meta, logger, coordinator } = options
  if (name === '') refuse('`name`', 'text', name)
  for (const option of ['app', 'name'] as const) {
    const text = options[option]
    if (text !== text?.trim()) refuse(`\`${option}\``, 'text without spaces around it', text)
  }
  if (join !== undefined && !isJoin(join)) {
    refuse('`join`', "'auto' or a list such as ['10.0.0.5'], or a function that returns one", join)
  }
  if (meta !== undefined && !isJson(meta)) refuse('`meta`', 'an object that JSON can hold', meta)
  if (logger !== undefined && !isLogger(logger)) {
    refuse('`logger`', 'false, or an object with the functions info and warn', logger)
  }
  checkCoordinator(coordinator)
}

/** The options whose parsers read null as absent. */
const MAY_BE_NULL = /^(minimum|linkPort|advertiseLinkPort)$/

/**
 * Validates the `coordinator` option. The error omits the value, because it may be a URL with a
 * password.
 */
function checkCoordinator(given: unknown): void {
  if (given === undefined || (typeof given === 'string' && given.trim() !== '')) return
  if (
    isObject(given) &&
    'name' in given &&
    'connect' in given &&
    typeof given.connect === 'function'
  )
    return
  const text =
    "`coordinator` must be a database's URL or a Coordinator, such as postgres(url) from 'hearsay/postgres'."
  throw new HearsayError('ERR_CONFIG', text)
}

function isJoin(given: unknown): boolean {
  return given === 'auto' || typeof given === 'function' || isAddressList(given)
}

/** @throws HearsayError ERR_DATA, which names the field that cannot be encoded */
function isJson(given: unknown): boolean {
  return isObject(given) && fitsJson(given)
}

function isLogger(given: unknown): boolean {
  if (given === false) return true
  const functions = given as { readonly info?: unknown; readonly warn?: unknown } | null
  return typeof functions?.info === 'function' && typeof functions.warn === 'function'
}
