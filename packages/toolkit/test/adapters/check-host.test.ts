import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { firstWorking, type Host } from '../../src/adapters/support/broken-hosts.ts'
import { checkHost } from '../../src/adapters/support/check-host.ts'

/** Returns a source file of a project that has this release of the host. */
function project(host: Host, version: string): string {
  const root = mkdtempSync(join(tmpdir(), 'hearsay-host-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const folder = join(root, 'node_modules', host)
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ version, exports: {} }))
  return join(root, 'src/main.js')
}

it.each([
  ['@nestjs/throttler', '5.2.0', '6'],
  ['cacheable', '1.10.4', '2.5'],
  ['crossws', '0.4.6', '0.4.7'],
] as const)(
  'checkHost refuses %s %s, and names the first working version',
  (host, version, first) => {
    expect(() => checkHost(host, [project(host, version)])).toThrow(
      `hearsay needs ${host} ${first} or later, but ${version} is installed.`,
    )
  },
)

it.each(Object.keys(firstWorking))('checkHost accepts a future release of %s', (host) => {
  expect(() => checkHost(host, [project(host, '99.0.0-rc.1')])).not.toThrow()
})

it.each([[['2.5.0']], [['2.10.1']], [['1.0.0', '2.6.0']], [[]]])(
  'checkHost accepts the installed cacheable versions %j',
  (versions) => {
    const importers = versions.map((version) => project('cacheable', version))
    expect(() => checkHost('cacheable', importers)).not.toThrow()
  },
)
