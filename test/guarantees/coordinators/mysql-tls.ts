// The TLS modes, on a MySQL with the settings and the kind of user that it has by default.
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { createRequire } from 'node:module'
import { type AddressInfo, createServer, connect as dial } from 'node:net'
import { join } from 'node:path'
import { mysql } from 'hearsay/mysql'
import { beforeAll, expect, it } from 'vitest'
import { mysqlCoordinator } from '../../../packages/toolkit/src/coordinators/mysql/coordinator.ts'
import { defer, installNpm, temporaryFolder } from '../../support/index.ts'
import type { LocalMysql } from './local-mysql.ts'
import { network } from './replicas.ts'
import { firstClaim, unique } from './support.ts'

const SSL_REQUEST_BYTES = 36
/** Both old releases give Node an IP address as the server name. Only 3.11.5 hides its TLS socket. */
const DRIVER_VERSIONS = ['current', '3.15.2', '3.11.5']

async function driverOf(version: string) {
  const from =
    version === 'current'
      ? import.meta.url
      : `${await installNpm(`mysql2-${version}`, `mysql2@${version}`)}/`
  return () => Promise.resolve(createRequire(from)('mysql2') as unknown)
}

export function testTls(server: () => LocalMysql) {
  let folder: string
  let verified: string
  const openssl = (name: string, ...more: string[]) => {
    const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name}`
    const files = ['-keyout', `${name}.key`, '-out', `prisma/${name}.pem`]
    execFileSync('openssl', [...request.split(' '), ...files, ...more], {
      cwd: folder,
      stdio: 'ignore',
    })
  }

  beforeAll(() => {
    folder = temporaryFolder()
    mkdirSync(join(folder, 'prisma'))
    openssl('ca')
    verified = `?ssl-mode=VERIFY_IDENTITY&ssl-ca=${folder}/prisma/ca.pem`
  })

  async function certify(subjectAltName: string) {
    const name = unique()
    openssl(
      name,
      '-CA',
      'prisma/ca.pem',
      '-CAkey',
      'ca.key',
      '-addext',
      `subjectAltName=${subjectAltName}`,
    )
    await server().sql(`SET GLOBAL ssl_cert = '${folder}/prisma/${name}.pem',
      GLOBAL ssl_key = '${folder}/${name}.key', GLOBAL ssl_ca = '${folder}/prisma/ca.pem';
      ALTER INSTANCE RELOAD TLS`)
  }

  /** The server has not cached the password of a new user. */
  async function newUser(rule = '') {
    const user = unique()
    await server().sql(
      `CREATE USER ${user} IDENTIFIED BY 'made-up-password' ${rule}; GRANT ALL ON shop.* TO ${user}`,
    )
    return server().url.replace('admin@', `${user}:made-up-password@`)
  }

  /** The server on loopback, behind a proxy that may hang up when it is asked for TLS. */
  async function throughProxy(url: string, breaksTls: boolean) {
    const proxy = createServer((socket) => {
      const onward = dial(server().port, network.gateway).on('error', () => undefined)
      socket.on('error', () => undefined).on('close', () => onward.destroy())
      socket.once('data', (packet) => {
        if (breaksTls && packet.readUIntLE(0, 3) + 4 === SSL_REQUEST_BYTES) socket.destroy()
      })
      socket.pipe(onward).pipe(socket)
    })
    await once(proxy.listen(0, '127.0.0.1'), 'listening')
    defer(() => void proxy.close())
    return url.replace(/@.*\//, `@127.0.0.1:${(proxy.address() as AddressInfo).port}/`)
  }

  it.each(['', '?ssl-mode=PREFERRED', '?ssl-mode=REQUIRED'])(
    'logs in over TLS, and leaves no socket that keeps the process alive (URL query: "%s")',
    async (query) => {
      const url = (await newUser('REQUIRE SSL')) + query
      const sockets = () =>
        process.getActiveResourcesInfo().filter((each) => each === 'TCPSocketWrap')
      const before = sockets().length
      expect(await firstClaim(mysql(url))).toBe(true)
      await expect.poll(() => sockets().length).toBeLessThanOrEqual(before)
    },
  )

  it("does not use TLS if the URL disables it or provides the server's public key", async () => {
    const url = await newUser('REQUIRE SSL')
    const [{ Value }] = await server().sql(
      "SHOW STATUS LIKE 'Caching_sha2_password_rsa_public_key'",
    )
    const pinned = `serverPublicKey=${encodeURIComponent(String(Value))}`
    for (const query of ['ssl-mode=DISABLED&allowPublicKeyRetrieval=true', pinned]) {
      await expect(firstClaim(mysql(`${url}?${query}`))).rejects.toThrow('Access denied')
    }
  })

  it("falls back to plaintext if the server's TLS is broken, unless the URL requires TLS", async () => {
    const url = await throughProxy(server().url, true)
    expect(await firstClaim(mysql(url))).toBe(true)
    await expect(firstClaim(mysql(`${url}?ssl-mode=REQUIRED`))).rejects.toThrow('unavailable')
  })

  it.each(DRIVER_VERSIONS)(
    'uses the TLS that a server at an IP address offers (mysql2 version: %s)',
    async (version) => {
      const url = await newUser('REQUIRE SSL')
      expect(await firstClaim(mysqlCoordinator(url, {}, await driverOf(version)))).toBe(true)
    },
  )

  it('asks for a newer mysql2 if 3.11.5 would have to verify an IP address', async () => {
    await certify('DNS:localhost')
    const coordinator = mysqlCoordinator((await newUser()) + verified, {}, await driverOf('3.11.5'))
    await expect(firstClaim(coordinator)).rejects.toThrow(
      /^MySQL cannot be used with these settings: verifying .* needs mysql2 3.15.3/,
    )
  })

  it.each(['current', '3.15.2'])(
    "verifies the server's certificate when the URL's host is an IP address (mysql2 version: %s)",
    async (version) => {
      const driver = await driverOf(version)
      const claim = (url: string) => firstClaim(mysqlCoordinator(url + verified, {}, driver))
      await certify(`IP:${network.gateway}`)
      expect(await claim(await newUser())).toBe(true)
      await certify('DNS:localhost')
      const url = await newUser()
      await expect(claim(url)).rejects.toThrow(/these settings: .*altnames/)
      // The server has not seen the password, or it would have cached it.
      await expect(firstClaim(mysql(`${url}?ssl-mode=DISABLED`))).rejects.toThrow('RSA public key')
    },
  )

  it('accepts a certificate for localhost when it connects to a loopback address', async () => {
    await certify('DNS:localhost')
    expect(await firstClaim(mysql((await throughProxy(server().url, false)) + verified))).toBe(true)
  })

  it.each(['ca.pem', 'prisma/ca.pem'])(
    "finds the certificate file that Prisma's URL parameter sslcert=%s names",
    async (file) => {
      await certify(`IP:${network.gateway}`)
      const before = process.cwd()
      defer(() => process.chdir(before))
      process.chdir(folder)
      expect(await firstClaim(mysql(`${server().url}?sslaccept=strict&sslcert=${file}`))).toBe(true)
    },
  )
}
