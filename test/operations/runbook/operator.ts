import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { World } from '../chaos/world/world.ts'

const hearsay = join(import.meta.dirname, '../../../packages/agent/bin/hearsay.js')
const folder = '/run/operator'

/**
 * A shell at the machine of each member. `hearsay` and `ssh` are there; a clock that is off is off for
 * the agent alone, so that `date` is told of it.
 */
export class Operator {
  private readonly world: World
  /** Where the world keeps how far each clock is off. */
  private readonly logs: string

  constructor(world: World, logs: string) {
    this.world = world
    this.logs = logs
    mkdirSync(`${folder}/bin`, { recursive: true })
    const add = (name: string, ...lines: string[]): void => {
      writeFileSync(`${folder}/bin/${name}`, ['#!/bin/bash', ...lines, ''].join('\n'), {
        mode: 0o755,
      })
    }
    add('hearsay', `exec ${process.execPath} ${hearsay} "$@"`)
    const hosts = world.members.map(({ host, name }) => `${host}) name=${name};;`)
    add(
      'ssh',
      'host=$1; shift',
      `case $host in ${hosts.join(' ')} esac`,
      'HEARSAY_HTTP=$host:4001 MACHINE=$name exec ip netns exec $name bash --norc -c "$*"',
    )
    add('date', `exec /bin/date -d "$(( $(cat $LOGS/$MACHINE.clock) / 1000 )) seconds" "$@"`)
    writeFileSync(`${folder}/gossip.key`, world.key)
  }

  /** What a command prints on both its outputs, as it is typed at the machine of that member. */
  run(at: string, command: string): Promise<string> {
    const { api, host } = this.world.member(at)
    const env = {
      PATH: `${folder}/bin:${process.env.PATH}`,
      HEARSAY_HTTP: `${host}:4001`,
      HEARSAY_TOKEN: api.token,
      HEARSAY_OUTPUT: 'table',
      LOGS: this.logs,
      MACHINE: at,
      TZ: 'UTC',
      LC_ALL: 'C.UTF-8',
    }
    const words = ['netns', 'exec', at, 'bash', '--norc', '-c', `exec 2>&1; ${command}`]
    return new Promise((resolve) => {
      execFile('ip', words, { cwd: folder, env, timeout: 60_000 }, (_error, stdout) =>
        resolve(stdout.trimEnd()),
      )
    })
  }
}
