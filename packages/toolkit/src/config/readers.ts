import {
  cleanAddress,
  cleanEnvironment,
  cleanJoinAddress,
  isServiceLink,
  parseJsonInput,
  printable,
  splitList,
  splitPairs,
} from '@hearsay/input'
import type { Settings } from '@hearsay/memberlist'
import { settingDefinitions } from '@hearsay/memberlist'
import { decodeKey, type GivenAddress, KEY_LENGTHS, shown } from '@hearsay/memberlist/internal'
import { HearsayError } from '../common/errors.ts'

// Reads the options and environment variables that are given as text.

export type Environment = Readonly<Record<string, string | undefined>>

/**
 * Trims and unquotes the `HEARSAY_` variables, and drops the empty ones. Also drops the `_PORT`
 * variables that Kubernetes generates for a Service whose name begins with "hearsay".
 */
export function readEnvironment(given: Environment): Environment {
  const variables = Object.entries(cleanEnvironment(given))
  return Object.fromEntries(variables.filter(([name, text = '']) => !isServiceLink(name, text)))
}

/** @throws HearsayError ERR_CONFIG */
export function refuse(what: string, takes: string, given: unknown): never {
  throw new HearsayError('ERR_CONFIG', `${what} must be ${takes}, not: ${printable(shown(given))}`)
}

export function readKey(given: string): Uint8Array {
  const key = decodeKey(String(given))
  if (key !== undefined && KEY_LENGTHS.includes(key.length)) return key
  const what = key === undefined ? 'is neither base64 nor hexadecimal' : `has ${key.length} bytes`
  throw new HearsayError(
    'ERR_KEY',
    `The gossip key ${what}; it must have 16, 24 or 32 bytes in base64 or hexadecimal. Make one with: openssl rand -base64 32`,
  )
}

/** Parses HEARSAY_META, which is either comma-separated `K=V` pairs or a JSON object. */
export function readMeta(given: string): object {
  const pairs = splitPairs(given).map((each) => /^([^\s=?&"{[]+)=(.*)$/s.exec(each))
  if (pairs.every((each) => each !== null)) {
    return Object.fromEntries(pairs.map(([, name, value]) => [name, value]))
  }
  try {
    const value = parseJsonInput(given, 'HEARSAY_META')
    if (isObject(value)) return value
  } catch {
    // Invalid JSON gets the same error as any other value that is not an object.
  }
  return refuse('HEARSAY_META', 'K=V or a JSON object', given)
}

export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Parses `HOST` or `HOST:PORT`. An IPv6 address needs brackets if a port follows. */
export function readAddress(variable: string, given: string | undefined): Partial<GivenAddress> {
  if (given === undefined || given === '') return {}
  return (
    cleanAddress(given) ?? refuse(variable, 'HOST or HOST:PORT with a port from 0 to 65535', given)
  )
}

/**
 * Parses join addresses, where each string may itself be a list. A malformed address is rejected,
 * because the process would otherwise never find its peers.
 */
export function readJoinAddresses(what: string, texts: readonly string[]): string[] {
  const takes = 'addresses such as 10.0.0.5, web.internal:7946 or [::1]:7946'
  const addresses = texts.flatMap(splitList)
  if (addresses.length === 0) refuse(what, takes, JSON.stringify(texts.join()))
  return addresses.map((each) => cleanJoinAddress(each) ?? refuse(what, takes, each))
}

export function readPort(what: string, given: number | string | undefined): number | undefined {
  if (given === undefined || given === '') return undefined
  const port = Number(given)
  if (Number.isInteger(port) && port >= 0 && port <= 65_535) return port
  return refuse(what, 'a port from 0 to 65535', given)
}

export function readSwitch(variable: string, given: string | undefined): boolean | undefined {
  if (given === undefined || given === '') return undefined
  if (/^(?:true|1|yes|on)$/i.test(given)) return true
  if (/^(?:false|0|no|off)$/i.test(given)) return false
  return refuse(variable, 'true or false', given)
}

/** Parses HEARSAY_SET, which consists of comma-separated `NAME=VALUE` pairs. */
export function readSettings(given: string | undefined): Partial<Settings> {
  const pairs = splitList(given ?? '').map((each) => {
    const [, name = '', value = ''] = /^([^=]*)=(.*)$/.exec(each) ?? []
    if (!Object.hasOwn(settingDefinitions, name)) {
      return refuse('HEARSAY_SET', 'settings such as probeIntervalMs=2000', each)
    }
    return [name, value === 'true' || (value === 'false' ? false : Number(value))]
  })
  return Object.fromEntries(pairs) as Partial<Settings>
}
