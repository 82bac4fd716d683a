// Certificates of servers at an IPv6 address.
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { type AddressInfo, createServer as createPlainServer } from 'node:net'
import { join } from 'node:path'
import tls from 'node:tls'
import { Memberlist } from '@hearsay/memberlist'
import { openTlsTransport } from '@hearsay/memberlist/transport'
import { kubernetes } from 'hearsay/kubernetes'
import { postgres } from 'hearsay/postgres'
import { describe, expect, it } from 'vitest'
import { defer, temporaryFolder } from '../../support/index.ts'
import { firstClaim } from './support.ts'

function certificateFor(address: string) {
  const folder = temporaryFolder()
  const [keyFile, certFile, tokenFile] = ['key', 'cert', 'token'].map((name) => join(folder, name))
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test'
  const names = ['-addext', `subjectAltName=IP:${address}`, '-keyout', keyFile, '-out', certFile]
  execFileSync('openssl', [...request.split(' '), ...names], { stdio: 'ignore' })
  writeFileSync(tokenFile, 'token')
  const pem = { key: readFileSync(keyFile), cert: readFileSync(certFile) }
  return { keyFile, certFile, caFile: certFile, tokenFile, pem }
}

async function listening(server: ReturnType<typeof createPlainServer>) {
  await once(server.listen(0, '::1'), 'listening')
  defer(() => server.close())
  return `[::1]:${(server.address() as AddressInfo).port}`
}

describe.each([
  ['::1', true],
  ['::2', false],
])('a server at ::1 with a certificate for %s (should be trusted: %s)', (address, isTrusted) => {
  it('is verified correctly by the Kubernetes client', async () => {
    const { pem, caFile, tokenFile } = certificateFor(address)
    const url = `https://${await listening(createServer(pem, (_, answer) => answer.writeHead(401).end()))}`
    await expect(
      firstClaim(kubernetes({ url, namespace: 'shop', caFile, tokenFile })),
    ).rejects.toThrow(isTrusted ? "refuses the service account's token" : 'is not trusted')
  })

  it('is verified correctly by the PostgreSQL client', async () => {
    const { pem, caFile } = certificateFor(address)
    // It agrees to TLS, and hangs up at the login.
    const server = createPlainServer((socket) =>
      socket.once('data', () => {
        socket.write('S')
        const secure = new tls.TLSSocket(socket, { isServer: true, ...pem })
        secure.on('error', () => undefined).on('data', () => secure.end())
      }),
    )
    const url = `postgres://shop@${await listening(server)}/shop?sslmode=verify-full&sslrootcert=${caFile}`
    await expect(firstClaim(postgres(url))).rejects.toThrow(
      isTrusted ? 'terminated' : "not in the cert's list",
    )
  })

  it('is verified correctly by the TLS transport', async () => {
    const { keyFile, certFile, caFile } = certificateFor(address)
    const open = async (name: string) => {
      const transport = await openTlsTransport({
        host: '::1',
        port: 0,
        tls: { keyFile, certFile, caFile },
      })
      const list = await Memberlist.create({ name, transport })
      defer(() => list.shutdown())
      return list
    }
    const [one, two] = [await open('one'), await open('two')]
    await two.join([`[::1]:${one.local.port}`], { retry: false }).catch(() => undefined)
    expect(two.members).toHaveLength(isTrusted ? 2 : 1)
  })
})
