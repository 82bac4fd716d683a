import { generateKeyPairSync } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { installConda, Process, root, temporaryFolder, until } from '../../support/index.ts'
import { patiently } from './support.ts'

export const ACCOUNTS = '/api/v1/namespaces/shop/serviceaccounts'

/** Starts etcd and kube-apiserver, with the namespace `shop` and the Role of deploy/ in it. */
export async function startKubernetes(address: string) {
  const programs = await installConda('kubernetes', 'kubernetes-server=1.34', 'etcd')
  const url = `https://${address}:6443`
  const folder = temporaryFolder()
  const write = (name: string, content: string | Buffer) => {
    writeFileSync(join(folder, name), content)
    return join(folder, name)
  }
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  write('account.key', privateKey.export({ type: 'sec1', format: 'pem' }))
  write('tokens.csv', 'admin,admin,1,system:masters')
  const start = (name: string, ...flags: string[]) =>
    new Process([join(programs, name), ...flags], { cwd: folder })
  start('etcd', '--data-dir=etcd', '--unsafe-no-fsync')
  const addresses = [`--bind-address=${address}`, `--advertise-address=${address}`]
  const apiServer = start('kube-apiserver', ...addresses, ...apiServerFlags)
  const caFile = join(folder, 'apiserver.crt')

  /** JSON is YAML, so the body can be either. */
  const admin = async (method: string, path: string, body: string | object = '') => {
    const headers = { authorization: 'Bearer admin', 'content-type': 'application/yaml' }
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(url + path, { method, headers, ca: readFileSync(caFile) }, resolve)
        .on('error', reject)
        .end(typeof body === 'string' ? body : JSON.stringify(body))
    })
    const answer = await text(response)
    if (Number(response.statusCode) >= 300) throw new Error(answer)
    return answer
  }
  const tokenOf = async (account: string) => {
    const answer = await admin('POST', `${ACCOUNTS}/${account}/token`, { spec: {} })
    return (JSON.parse(answer) as { status: { token: string } }).status.token
  }

  const isReady = () => admin('GET', '/readyz').catch(() => false)
  await until('kube-apiserver is ready', isReady, patiently.timeout)
  await admin('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } })
  const manifests = readFileSync(join(root, 'deploy/coordinator-role.yaml'), 'utf8').split('---\n')
  const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/shop'
  for (const [index, path] of [ACCOUNTS, `${rbac}/roles`, `${rbac}/rolebindings`].entries()) {
    await admin('POST', path, manifests[index])
  }
  const tokenFile = write('token', await tokenOf('hearsay-coordinator'))
  const access = { url, namespace: 'shop', tokenFile, caFile }
  return { access, folder, apiServer, admin, tokenOf, write }
}

const apiServerFlags = [
  '--etcd-servers=http://127.0.0.1:2379',
  '--cert-dir=.',
  '--endpoint-reconciler-type=none',
  '--authorization-mode=RBAC',
  '--token-auth-file=tokens.csv',
  '--service-account-issuer=test',
  '--service-account-key-file=account.key',
  '--service-account-signing-key-file=account.key',
]
