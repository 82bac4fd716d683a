import { expect, test } from 'vitest'
import { steps } from '../../src/daemon/diagnosis/advice.ts'
import { detectLaunch, launchSchema } from '../../src/daemon/diagnosis/launch.ts'

const search = 'search shop.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n'

test.each([
  [
    'service account',
    { '/var/run/secrets/kubernetes.io/serviceaccount/namespace': 'shop' },
    '-n shop ',
  ],
  ['search domains', { '/etc/resolv.conf': `nameserver 10.96.0.10\n${search}` }, '-n shop '],
  ["node's DNS settings", { '/etc/resolv.conf': 'search example.com\n' }, ''],
])(
  "the suggested kubectl commands include the pod's namespace only if it can be detected (source: %s)",
  (_source, files, flag) => {
    const main = { pid: 1, env: { KUBERNETES_SERVICE_HOST: '10.96.0.1' } }
    const detected = detectLaunch(main, (path) => files[path] ?? '')
    const launch = launchSchema.parse({ ...detected, name: 'web-1' })
    const info = { host: '10.0.0.4', port: 7946, http: '10.0.0.4:4002', launch }
    const first = (verdict: string) => steps[verdict]('web-1', info)[0].command
    expect(['failed', 'clock', 'alone', 'stuck'].map(first)).toEqual([
      `kubectl ${flag}logs web-1 --previous --tail 50`,
      `kubectl ${flag}exec web-1 -- date -u; date -u`,
      `kubectl ${flag}exec web-1 -- hearsay doctor --http 10.0.0.4:4002`,
      undefined,
    ])
  },
)

test('a namespace reported by another member must be a plain word, because it is inserted into suggested commands', () => {
  const launch = { by: 'kubernetes', name: 'web-1', namespace: 'a; b', pid: 1 }
  expect(launchSchema.safeParse(launch).success).toBe(false)
})

test('a suggested command uses https:// for an agent that reports TLS', () => {
  const launch = { by: 'container', name: 'web-1', pid: 1 }
  const info = { host: '10.0.0.4', port: 7946, http: '10.0.0.4:4002', tls: true, launch }
  expect(steps.alone('web-1', info)[0].command).toBe(
    'docker exec web-1 hearsay doctor --http https://10.0.0.4:4002',
  )
})
