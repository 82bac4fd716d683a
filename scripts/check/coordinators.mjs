import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { enter, obstacle } from '../../test/chaos/namespaces.mjs'
import { find, install } from '../debian.mjs'
import { add, root, run, skip } from './commands.mjs'
import { testReport } from './test-report.mjs'

const REPORT = '.cache/check/coordinators.json'
const NETWORK = 'ip link set lo up && ip address add 10.99.0.1/24 dev lo && "$@"'

/** Runs test/coordinators against real servers, in namespaces that end with it. */
export async function coordinators() {
  const reason = process.getuid?.() === 0 ? await obstacle() : 'This suite needs root on Linux.'
  if (reason !== undefined) return skip(reason)
  const [installed, hasKubernetes] = await Promise.all([
    install('pg_createcluster', 'pgbouncer'),
    installKubernetes(),
  ])
  if (installed !== undefined) console.log(installed)
  rmSync(join(root, REPORT), { force: true })
  const [command, ...flags] = enter
  await run(command, [
    ...[...flags, 'sh', '-c', NETWORK, 'sh', process.execPath, 'node_modules/vitest/vitest.mjs'],
    ...['run', '--config=test/coordinators/vitest.config.ts'],
    ...['--reporter=default', '--reporter=json', `--outputFile.json=${REPORT}`],
    ...(hasKubernetes ? [] : ['--exclude=**/kubernetes.suite.ts']),
  ])
  const skipped = hasKubernetes ? [] : [skip('Installing kube-apiserver needs micromamba.')]
  return add(testReport(REPORT), ...skipped)
}

async function installKubernetes() {
  const folder = join(root, '.cache/kubernetes')
  if (existsSync(join(folder, 'bin/kube-apiserver'))) return true
  if (find('micromamba') === undefined) return false
  const packages = ['-c', 'conda-forge', 'kubernetes-server=1.34', 'etcd']
  const { code } = await run('micromamba', ['create', '-y', '-q', '-p', folder, ...packages])
  if (code !== 0) throw new Error('micromamba could not install kube-apiserver.')
  return true
}
