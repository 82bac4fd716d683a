// The adapters' tests with the installed and the oldest tested release of each host, and beside the
// adapters of hearsay's last release. Next.js has a suite of its own.
//   node --import ./scripts/typescript.mjs scripts/check/host-versions.ts
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { oldestHosts } from '../packages/oldest-hosts.ts'

const root = join(import.meta.dirname, '../..')
const toolkit = join(root, 'packages/toolkit')
const hosts = Object.entries(oldestHosts).filter(([name]) => name !== 'next')
/** What the oldest hosts run in. */
const frameworks = { express: '4', fastify: '4', graphql: '16', 'socket.io': '4.8.0' }
const NEWEST_ONLY = [
  // These tests start programs from the repository, which would load the newest hosts.
  'cannot join',
  // @fastify/rate-limit 9 has no `createRateLimit`.
  'limiters that are created for each',
  // cacheable 2 reports an infinite time to live, so the other caches delete the key.
  'a value that never expires',
]

test(toolkit, 'differential', 'channel', 'handover', 'last-release')
test(copyWithOldestHosts(), '--testNamePattern', `^(?!.*(${NEWEST_ONLY.join('|')}))`)

/** The copy finds the oldest hosts beside it, and all other packages in the repository above it. */
function copyWithOldestHosts(): string {
  const folder = join(root, '.cache/oldest-hosts')
  mkdirSync(folder, { recursive: true })
  const oldest = Object.fromEntries(hosts)
  const manifest = { private: true, type: 'module', dependencies: { ...frameworks, ...oldest } }
  writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest))
  const flags = ['--no-audit', '--no-fund', '--no-package-lock', '--loglevel=error']
  execFileSync('npm', ['install', ...flags], { cwd: folder, stdio: 'inherit' })
  for (const path of ['src', 'test/adapters', 'test/support', 'test/leases/support.ts']) {
    rmSync(join(folder, path), { recursive: true, force: true })
    cpSync(join(toolkit, path), join(folder, path), { recursive: true })
  }
  return folder
}

function test(folder: string, ...filters: readonly string[]): void {
  const vitest = join(root, 'node_modules/vitest/vitest.mjs')
  const config = join(toolkit, 'test/host-versions/vitest.config.ts')
  const words = [vitest, 'run', '--root', folder, '--config', config, ...filters]
  execFileSync(process.execPath, words, { cwd: folder, stdio: 'inherit' })
}
