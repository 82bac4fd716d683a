import { settingDefinitions } from '@hearsay/memberlist'
import { encodeValue, JSON_VALUES } from '../codec/values.ts'
import { checkOptionsOf } from '../common/checks.ts'
import { HearsayError } from '../common/errors.ts'
import { either, flag, text as isText, list } from '../common/shapes.ts'
import { isAddressList } from '../discovery/custom.ts'
import { isObject, refuse } from './readers.ts'
import type { JoinClusterOptions } from './settings.ts'

type Check = readonly [takes: string, isGood: (given: never) => boolean]
const text: Check = ['text', (given: unknown) => typeof given === 'string' && given !== '']
const yesOrNo: Check = ['true or false', flag]
const address: Check = ["an object such as { host: '10.0.0.5', port: 7946 }", isObject]
const duration: Check = ['a number of milliseconds', (given: unknown) => typeof given === 'number']
const any: Check = ['', () => true]

/** The type of each option. Values that are parsed from text are checked by their parser. */
const checks: Readonly<Record<keyof JoinClusterOptions, Check>> = {
  app: ['text', isText],
  name: text,
  join: ["'auto' or a list such as ['10.0.0.5'], or a function that returns one", isJoin],
  key: ['a string or a list of strings', either(isText, list(isText))],
  meta: ['an object that JSON can hold', isJson],
  minimum: any,
  insecure: yesOrNo,
  thread: yesOrNo,
  signals: yesOrNo,
  bind: address,
  advertise: address,
  linkPort: any,
  advertiseLinkPort: any,
  coordinator: any,
  bootstrapTimeoutMs: duration,
  drainTimeoutMs: duration,
  leaseMs: duration,
  settings: ['an object', isObject],
  logger: ['false, or an object with the functions info and warn', isLogger],
}

/** @throws HearsayError ERR_CONFIG, ERR_DATA */
export function checkOptions(options: JoinClusterOptions): void {
  if (!isObject(options)) refuse('The argument of joinCluster', 'an object', options)
  if (Object.hasOwn(options, 'label')) {
    const text = `joinCluster has no option "label". Use \`app\`, as in joinCluster({ app: 'shop' }).`
    throw new HearsayError('ERR_CONFIG', text)
  }
  checkOptionsOf('joinCluster', options, ...Object.keys(checks))
  for (const [name, given] of Object.entries(options)) {
    const [takes, isGood] = checks[name as keyof JoinClusterOptions]
    if (given === undefined || isGood(given as never)) continue
    refuse(`\`${name}\``, takes, name === 'key' ? typesOf(given) : given)
  }
  checkCoordinator(options.coordinator)
  const setting = Object.keys(options.settings ?? {}).find(
    (name) => !Object.hasOwn(settingDefinitions, name),
  )
  if (setting === undefined) return
  const text = `There is no setting "${setting}"; \`settingDefinitions\` of @hearsay/memberlist lists all settings.`
  throw new HearsayError('ERR_CONFIG', text)
}

/** Describes only the type of an invalid `key` option, because even a malformed key is a secret. */
function typesOf(key: unknown): string {
  if (Array.isArray(key)) return `[${key.map(typesOf).join(', ')}]`
  return ArrayBuffer.isView(key) ? 'bytes' : key === null ? 'null' : typeof key
}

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
  return isObject(given) && encodeValue(given).form === JSON_VALUES
}

function isLogger(given: unknown): boolean {
  if (given === false) return true
  const functions = given as { readonly info?: unknown; readonly warn?: unknown } | null
  return typeof functions?.info === 'function' && typeof functions.warn === 'function'
}
