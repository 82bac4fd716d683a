import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { Metrics } from '../../packages/agent/src/daemon/metrics/metrics.ts'
import { FakeMemberlist } from '../../packages/agent/test/fakes/fake-memberlist.ts'
import { FakeStore } from '../../packages/agent/test/fakes/fake-store.ts'
import {
  type RejectionReason,
  rejectionReasons,
  type WarningCode,
} from '../../packages/memberlist/src/index.ts'
import { needs } from '../support/platform.ts'

const root = join(import.meta.dirname, '../..')
const read = (path: string): string => readFileSync(join(root, path), 'utf8')

/** What there is beside the refusals. */
const ownWarnings: Readonly<Record<Exclude<WarningCode, RejectionReason>, true>> = {
  'udp-blocked': true,
  'links-blocked': true,
  'links-crowded': true,
  transport: true,
  'metadata-record': true,
  'callback-failed': true,
  'exchange-failed': true,
  'name-taken': true,
  stalled: true,
}

/** The codes of the store's warnings, of which there are types alone. */
function storeWarnings(): string[] {
  const [, codes = ''] =
    /interface KvWarning \{\s*readonly code:([^/]+)/.exec(read('packages/kv/src/store.ts')) ?? []
  // The agent logs a blocked link once, under the member's code.
  return [...codes.matchAll(/'([\w-]+)'/g)].map(([, code]) =>
    code === 'links-blocked' ? code : `kv-${code}`,
  )
}

/** Names of metrics as `/metrics` has them. */
let exposed: ReadonlySet<string> = new Set()
/** Names of the metrics that have a help text, from which the website builds its list. */
let explained: ReadonlySet<string> = new Set()
/** The series of histograms, whose names have a suffix. */
let ofHistograms: readonly string[] = []
beforeAll(async () => {
  const list = new FakeMemberlist()
  const stats = () => list.stats()
  const agent = { stats, store: new FakeStore(), failures: { failed: [] } }
  const metrics = new Metrics(agent, async () => [])
  const text = await metrics.text()
  exposed = new Set([...text.matchAll(/^# TYPE (\S+)/gm)].map(([, name]) => name))
  explained = new Set([...text.matchAll(/^# HELP (\S+) \S/gm)].map(([, name]) => name))
  ofHistograms = [...text.matchAll(/^# TYPE (\S+) histogram/gm)].flatMap(([, name]) =>
    ['bucket', 'sum', 'count'].map((suffix) => `${name}_${suffix}`),
  )
})

const metricsIn = (text: string): string[] => [
  ...new Set(text.match(/\b(?:hearsay|memberlist|process|nodejs)_\w+/g)),
]

interface Panel {
  readonly id: number
  readonly title: string
  readonly type: string
  readonly gridPos: Readonly<Record<'x' | 'y' | 'w' | 'h', number>>
  readonly targets?: readonly { readonly expr: string; readonly refId: string }[]
}
interface Dashboard {
  readonly panels: readonly Panel[]
  readonly templating: { readonly list: readonly { readonly name: string }[] }
}

it('/metrics explains every metric, as the manual says', () => {
  expect(exposed.size).toBeGreaterThan(50)
  expect([...exposed].filter((name) => !explained.has(name))).toEqual([])
})

describe.each(['docs', 'docs/zh'])('The manual in %s', (folder) => {
  const operations =
    read(`${folder}/operations/monitoring.md`) + read(`${folder}/reference/warnings.md`)
  const spans = new Set([...operations.matchAll(/`([^`\n]+)`/g)].map(([, span]) => span))

  it('documents every warning code and rejection reason', () => {
    const agent = [...read('packages/agent/src/daemon/run.ts').matchAll(/code: '([\w-]+)'/g)]
    const codes = [
      ...rejectionReasons,
      ...Object.keys(ownWarnings),
      ...storeWarnings(),
      ...agent.map(([, code]) => code),
    ]
    expect(codes).toEqual(expect.arrayContaining(['events-missed', 'kv-clock', 'stalled']))
    expect(codes.filter((code) => !spans.has(code))).toEqual([])
  })

  it('documents every alert', () => {
    const rules = read('deploy/prometheus/hearsay.rules.yml')
    const alerts = [...rules.matchAll(/- alert: (\w+)/g)].map(([, name]) => name)
    expect(alerts.length).toBeGreaterThan(15)
    expect(alerts.filter((name) => !spans.has(name))).toEqual([])
  })
})

describe('deploy/', () => {
  const rules = read('deploy/prometheus/hearsay.rules.yml')
  const { panels, templating } = JSON.parse(read('deploy/grafana/hearsay.json')) as Dashboard
  const queries = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr))

  it('has alerts that use only existing metrics', () => {
    needs('/proc')
    const used = metricsIn(rules.replaceAll(/^ +(summary|description):.*$/gm, ''))
    expect(used.length).toBeGreaterThan(15)
    expect(used.filter((name) => !exposed.has(name))).toEqual([])
  })

  it("gives Prometheus only the agents' metrics token", () => {
    const key = /HEARSAY_METRICS_TOKEN.+?key: (\S+)/s.exec(
      read('deploy/kubernetes/statefulset.yaml'),
    )?.[1]
    expect(read('deploy/prometheus/podmonitor.yaml')).toContain(`key: ${key}\n`)
    for (const file of ['kubernetes/secret.yaml.example', '../docs/operations/agent.md']) {
      expect(read(`deploy/${file}`)).toContain(key)
    }
    for (const file of ['prometheus/prometheus.yml', 'compose.yaml', 'systemd/agent.env.example']) {
      expect(read(`deploy/${file}`)).toContain('HEARSAY_METRICS_TOKEN')
    }
  })

  it('has a test for every alert', () => {
    const alerts = [...rules.matchAll(/- alert: (\w+)/g)].map(([, name]) => name)
    const tested = read('deploy/prometheus/hearsay.rules.test.yml')
    expect(alerts.filter((name) => !tested.includes(`alertname="${name}"`))).toEqual([])
  })

  it('has a dashboard that uses only existing metrics', () => {
    needs('/proc')
    const used = metricsIn(queries.join('\n'))
    expect(used.length).toBeGreaterThan(40)
    expect(used.filter((name) => !exposed.has(name) && !ofHistograms.includes(name))).toEqual([])
  })

  it('has a dashboard whose panels have unique ids and do not overlap', () => {
    expect(new Set(panels.map(({ id }) => id)).size).toBe(panels.length)
    const covers = ({ gridPos: one }: Panel, { gridPos: other }: Panel): boolean =>
      one.x < other.x + other.w &&
      other.x < one.x + one.w &&
      one.y < other.y + other.h &&
      other.y < one.y + one.h
    for (const [index, panel] of panels.entries()) {
      expect(panel.gridPos.x + panel.gridPos.w).toBeLessThanOrEqual(24)
      expect(panels.slice(index + 1).filter((other) => covers(panel, other))).toEqual([])
      const references = panel.targets?.map(({ refId }) => refId) ?? []
      expect(new Set(references).size).toBe(references.length)
      expect(panel.type === 'row' || references.length > 0).toBe(true)
    }
  })

  it('has a dashboard that uses no undefined variable', () => {
    const names = templating.list.map(({ name }) => `$${name}`)
    const used = queries.flatMap((query) => query.match(/\$(?!__)\w+/g) ?? [])
    expect(used.length).toBeGreaterThan(40)
    expect([...new Set(used)].filter((name) => !names.includes(name))).toEqual([])
  })
})

it('the Kubernetes manifest requests the resources that the manual says an agent needs', () => {
  const sizing = read('docs/operations/agent.md')
  const manifest = read('deploy/kubernetes/statefulset.yaml')
  const baseMiB = Number(/(\d+) MiB plus four times `--kv-max-bytes`/.exec(sizing)?.[1])
  const storeMiB = Number(/HEARSAY_KV_MAX_BYTES\s+value: (\d+)MiB/.exec(manifest)?.[1])
  const [, cpu, memoryMiB] = /requests:\s+cpu: (\w+)\s+memory: (\d+)Mi/.exec(manifest) ?? []
  expect(Number(memoryMiB)).toBe(baseMiB + 4 * storeMiB)
  expect([cpu, /CPU \| (.+?)\./.exec(sizing)?.[1]]).toEqual(['500m', 'Half a core'])
})
