// etcd, the API server, the controllers, the scheduler and CoreDNS, as plain processes of the suite.
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import {
  installConda,
  installDebian,
  Process,
  root,
  run,
  temporaryFolder,
} from '../../support/index.ts'
import { API_SERVICE, CONTROL_PLANE, SERVICE_RANGE } from './network.ts'
import { patiently } from './patiently.ts'

const KUBERNETES = ['server', 'node', 'client'].map((part) => `kubernetes-${part}=1.34`)

export interface ControlPlane {
  readonly programs: string
  readonly folder: string
  readonly kubeconfig: string
  /** Returns its stdout. Rejects unless it exits with 0. */
  readonly kubectl: (...args: string[]) => Promise<string>
  /** Like `kubectl`, for a script that calls it. */
  readonly shell: (script: string, cwd?: string) => Promise<string>
  /** Kills the API server, starts it again after `meanwhile`, and waits until it is ready. */
  restartApiServer(meanwhile: () => Promise<unknown>): Promise<void>
  /** Makes DNS answer with these addresses for these names, whatever Kubernetes knows. */
  overrideDns(records: Readonly<Record<string, readonly string[]>>): void
}

export async function startControlPlane(): Promise<ControlPlane> {
  const programs = await installConda('kubernetes-nodes', ...KUBERNETES, 'etcd')
  const coredns = join(await installConda('coredns', 'coredns'), 'coredns')
  const folder = temporaryFolder()
  const kubeconfig = await writeCredentials(folder)
  const start = (name: string, ...flags: string[]): Process =>
    new Process([join(programs, name), ...flags], { cwd: folder })
  const env = { KUBECONFIG: kubeconfig, HOME: folder, PATH: `${programs}:${process.env.PATH}` }
  // Unlike `run`, this does not print the output of every call when a test fails.
  const kubectl = async (...args: string[]): Promise<string> =>
    (await promisify(execFile)(join(programs, 'kubectl'), args, { env })).stdout
  const shell: ControlPlane['shell'] = (script, cwd = root) =>
    run(['sh', '-ec', script], { env, cwd })
  const untilReady = (): Promise<string> =>
    patiently('the API server is ready', () => kubectl('get', '--raw=/readyz').catch(() => ''))
  const overrideDns: ControlPlane['overrideDns'] = (records) => {
    const lines = Object.entries(records).flatMap(([name, all]) => all.map((ip) => `${ip} ${name}`))
    writeFileSync(join(folder, 'hosts'), lines.join('\n'))
  }

  start('etcd', '--data-dir=etcd', '--unsafe-no-fsync')
  // The API server must outlive the test that restarts it, so a shell starts it for each line.
  const loop = 'while read -r _; do "$@" & read -r _; kill -9 $!; wait $!; echo ended; done'
  const apiServer = new Process(
    ['sh', '-c', loop, 'sh', join(programs, 'kube-apiserver'), ...API_SERVER_FLAGS],
    { name: 'kube-apiserver', cwd: folder },
  )
  apiServer.writeLine('start')
  await untilReady()
  const client = [`--kubeconfig=${kubeconfig}`, '--leader-elect=false', '--secure-port=0']
  const accounts = ['--service-account-private-key-file=key.pem', '--root-ca-file=cert.pem']
  start('kube-controller-manager', ...client, ...accounts, '--flex-volume-plugin-dir=plugins')
  start('kube-scheduler', ...client)
  overrideDns({})
  writeFileSync(join(folder, 'Corefile'), corefile(kubeconfig))
  new Process([coredns], { cwd: folder })

  return {
    ...{ programs, folder, kubeconfig, kubectl, shell, overrideDns },
    async restartApiServer(meanwhile) {
      apiServer.lines.length = 0
      apiServer.writeLine('kill')
      await apiServer.line((line) => line === 'ended')
      await meanwhile().finally(() => apiServer.writeLine('start'))
      await untilReady()
    },
  }
}

/** One certificate, one key and one token serve all components. Returns the kubeconfig's path. */
async function writeCredentials(folder: string): Promise<string> {
  const openssl = await installDebian('openssl')
  const request = 'req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=test'
  const names = `subjectAltName=IP:${CONTROL_PLANE},IP:${API_SERVICE}`
  await run([openssl, ...request.split(' '), '-addext', names], { cwd: folder })
  writeFileSync(join(folder, 'tokens.csv'), 'admin,admin,1,system:masters')
  const server = `https://${CONTROL_PLANE}:6443`
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'test', cluster: { server, 'certificate-authority': 'cert.pem' } }],
    users: [{ name: 'test', user: { token: 'admin' } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    'current-context': 'test',
  }
  writeFileSync(join(folder, 'kubeconfig'), JSON.stringify(config))
  return join(folder, 'kubeconfig')
}

const API_SERVER_FLAGS = [
  '--etcd-servers=http://127.0.0.1:2379',
  // The cache needs a newer etcd than conda-forge chooses.
  '--watch-cache=false',
  `--advertise-address=${CONTROL_PLANE}`,
  `--service-cluster-ip-range=${SERVICE_RANGE}`,
  '--tls-cert-file=cert.pem',
  '--tls-private-key-file=key.pem',
  '--token-auth-file=tokens.csv',
  '--authorization-mode=RBAC',
  '--service-account-issuer=https://kubernetes.default.svc',
  '--service-account-key-file=key.pem',
  '--service-account-signing-key-file=key.pem',
  '--kubelet-preferred-address-types=InternalIP',
]

/** Answers are cached for 30 s, as in a cluster that kubeadm has set up. */
const corefile = (kubeconfig: string): string => `
cluster.local {
  bind ${CONTROL_PLANE}
  hosts hosts {
    reload 1s
    fallthrough
  }
  kubernetes cluster.local {
    kubeconfig ${kubeconfig} test
    ttl 30
  }
  cache 30
}
. {
  bind ${CONTROL_PLANE}
  template ANY ANY {
    rcode NXDOMAIN
  }
}
`
