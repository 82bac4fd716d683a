import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { Agent, type Environment, Process, run, temporaryFolder } from '../../support/index.ts'
import type { Place } from '../../support/process.ts'

/** The mounts exist only for the one process, so removing the folder cannot reach /dev or /proc. */
const ENTER = `
  mount --bind /dev/null "$0/dev/null"
  mount -t proc proc "$0/proc"
  exec env PATH= "$(command -v unshare)" --root="$0" --wd=/work "$@"`

const PROGRAM = '/usr/local/bin/hearsay'

/** A root folder that has only the executable and the shared libraries of the system. */
export class BareMachine implements Place {
  readonly folder = temporaryFolder()
  readonly prefix = ['unshare', '--mount', 'sh', '-ec', ENTER, this.folder]
  readonly env = { HOME: undefined, TMPDIR: undefined }

  static async create(executable: string): Promise<BareMachine> {
    const machine = new BareMachine()
    for (const folder of ['dev', 'proc', 'tmp', 'work']) mkdirSync(machine.path(`/${folder}`))
    writeFileSync(machine.path('/dev/null'), '')
    cpSync(executable, machine.path(PROGRAM))
    const libraries = await run(['ldd', executable])
    for (const [, arrow, file] of libraries.matchAll(/(=> )?(\/\S+) \(0x/g)) {
      // The loader, which has no arrow, must keep its path. It looks for the libraries in /lib.
      const target = arrow === undefined ? file : `/lib/${basename(file)}`
      cpSync(file, machine.path(target), { dereference: true })
    }
    return machine
  }

  /** Where a file of this machine is for the test. A relative path starts in the working directory. */
  path(file: string): string {
    return join(this.folder, file.startsWith('/') ? '' : 'work', file)
  }

  start(words: readonly string[], env?: Environment): Process {
    return new Process([PROGRAM, ...words], { host: this, env })
  }

  /** Runs a command that must succeed, and returns its stdout. */
  run(words: readonly string[], env?: Environment): Promise<string> {
    return run([PROGRAM, ...words], { host: this, env })
  }

  startAgent(flags: readonly string[], env?: Environment): Promise<Agent> {
    const hearsay = [...this.prefix, PROGRAM]
    return new Agent(flags, { hearsay, env: { ...this.env, ...env } }).ready()
  }
}
