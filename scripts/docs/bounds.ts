import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { defaultKvSettings, kvLimits } from '@hearsay/kv'
import { lan, limits } from '@hearsay/memberlist'
import { linkLimits } from '@hearsay/memberlist/links'
import { httpLimits } from '../../packages/agent/src/contract/limits.ts'
import { MAX_KEYS } from '../../packages/toolkit/src/limiter/counts.ts'
import { objectLimits } from '../../packages/toolkit/src/objects/protocol.ts'
import { streamLimits } from '../../packages/toolkit/src/streams/protocol.ts'

/**
 * Bounds that documents may name. There the value stands with its source behind it, which readers
 * do not see: `16 MiB<!--kv.valueBytes-->`. `npm run docs` writes the value of now, in the unit that
 * stands there; a test holds documents to it.
 */
const sources: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {
  memberlist: limits,
  settings: lan(),
  kv: { ...kvLimits, ...defaultKvSettings },
  http: httpLimits,
  links: linkLimits,
  objects: objectLimits,
  streams: streamLimits,
  toolkit: { limiterKeys: MAX_KEYS },
}

const units: Readonly<Record<string, number>> = {
  bytes: 1,
  KiB: 1_024,
  MiB: 1_024 ** 2,
  GiB: 1_024 ** 3,
  ms: 1,
  s: 1_000,
  seconds: 1_000,
  minutes: 60_000,
  hours: 3_600_000,
  字节: 1,
  毫秒: 1,
  秒: 1_000,
  分钟: 60_000,
  小时: 3_600_000,
}

const sourced = /(\d[\d,.]*)(?: (\p{L}+))?<!--(\w+)\.(\w+)-->/gu

/** The document with every bound that names its source as it is in the code. */
export function withBounds(document: string): string {
  return document.replace(sourced, (...parts: string[]) => {
    const [, , unit, source = '', name = ''] = parts
    const value = sources[source]?.[name]
    const size = unit === undefined ? 1 : units[unit]
    if (typeof value !== 'number') throw new Error(`No bound is called ${source}.${name}.`)
    if (size === undefined)
      throw new Error(`${source}.${name} stands in "${unit}", which is no unit.`)
    const amount = (value / size).toLocaleString('en', { maximumFractionDigits: 1 })
    return `${amount}${unit === undefined ? '' : ` ${unit}`}<!--${source}.${name}-->`
  })
}

/** Lines that have bounds with a source and numbers without one: those would not be seen to change. */
export function halfSourced(document: string): string[] {
  return document
    .split('\n')
    .filter((line) => /<!--\w+\.\w+-->/.test(line) && /\d/.test(line.replace(sourced, '')))
}

/** Every document for users: those at the root, in `docs` and its folders, and the packages' own. */
export function documentPaths(): string[] {
  const root = join(import.meta.dirname, '../..')
  const packages = readdirSync(join(root, 'packages')).map((name) => `packages/${name}`)
  const besideCode = [
    'bench',
    'examples/production',
    'packages/toolkit/src',
    'test/guarantees',
    'test/operations',
  ]
  const files = ['', ...packages, ...besideCode].flatMap((folder) =>
    readdirSync(join(root, folder)).map((file) => join(root, folder, file)),
  )
  const inDocs = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
  // TypeDoc writes the API reference, and the site checks its links.
  const written = inDocs.filter((file) => !/^api[\\/]/.test(file))
  return [...files, ...written.map((file) => join(root, 'docs', file))].filter((file) =>
    file.endsWith('.md'),
  )
}
