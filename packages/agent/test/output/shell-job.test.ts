import { describe, expect, test } from 'vitest'
import { isLauncher } from '../../src/output/shell-job.ts'

const words = ['keys', 'use', 'K']

describe('The first command of a job that runs `hearsay keys use K`', () => {
  test.each([
    'npm exec hearsay keys use',
    'npm run hearsay keys use K',
    'node /usr/bin/pnpm exec hearsay keys use K',
    'node /usr/bin/pnpm dlx @hearsay/cli@0.14.0 keys use K',
    'node /opt/yarn/bin/yarn.js hearsay keys use K',
    'node /app/.yarn/releases/yarn-4.5.0.cjs run hearsay keys use K',
    'node /opt/pnpm/bin/pnpm.cjs --filter api exec hearsay keys use K',
    'bunx hearsay keys use K',
    'sudo -E HEARSAY_TOKEN=T hearsay keys use K',
    'sudo -u hearsay /usr/local/bin/hearsay keys use K',
    'sudo node bin/hearsay.js keys use K',
  ])('is a launcher if it is `%s`', (command) => {
    expect(isLauncher(command, words)).toBe(true)
  })

  test.each([
    'bash rotate.sh',
    'node /usr/bin/pnpm rotate',
    'node /opt/hearsay/ops.js keys use K',
    '/bin/bash ./on-all-hosts hearsay keys use K',
    'python3 on-all-hosts.py hearsay keys use K',
    'node retry.js hearsay keys use K',
    'node /opt/ops/hearsay.js keys use K',
    'sudo ./on-all-hosts hearsay keys use K',
    'timeout 20 hearsay keys use K',
    'sh -c hearsay keys use K',
    'sudo sh -c hearsay keys use K',
    'flock lock -c hearsay keys add K; hearsay keys use K',
    'xargs -a keys -n 1 hearsay keys use',
    "python3 -c import os; os.system('hearsay keys use K')",
  ])('is a script if it is `%s`', (command) => {
    expect(isLauncher(command, words)).toBe(false)
  })

  test('is compared with the arguments regardless of repeated spaces, which `ps` does not keep', () => {
    const given = [...words, '--config', 'a  b']
    expect(isLauncher('bunx hearsay keys use K --config a b', given)).toBe(true)
  })
})
