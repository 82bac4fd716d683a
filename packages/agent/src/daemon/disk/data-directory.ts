import {
  accessSync,
  constants,
  existsSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { readJsonFile } from '@hearsay/input'
import type { KeyValueStore } from '@hearsay/kv'
import { diskRefuses, makeDirectory } from '@hearsay/kv/internal'
import type { Member } from '@hearsay/memberlist'
import { z } from 'zod'
import { addressText, readJoinAddress } from '../../configuration/address.ts'
import { CommandFailure, reasonOf, systemCode, usageFailure } from '../../failure.ts'
import { type DirectoryLock, lockDirectory } from './directory-lock.ts'
import { readIfThere, writePrivately } from './private-file.ts'

const membersSchema = z.object({
  name: z.string().optional(),
  wasLast: z.boolean().optional(),
  copyOf: z.string().optional(),
  members: z.array(z.string().transform(readJoinAddress)).max(1_048_576),
})

/** Members that are tried at the next start; further ones are not kept. */
const maxKnownMembers = 256

/**
 * What outlives the process: the gossip keys, the members to join again, and the key/value store.
 * One process at a time. `open` takes a lock of the kernel, which earlier releases do not know. So
 * a file also holds the owner's process id, and when that process started where the system tells,
 * because after a crash the same id may be another program's.
 */
export class DataDirectory {
  readonly keyringPath: string
  readonly path: string
  readonly membersPath: string
  /** The agent whose directory this is a copy of. It is saved with the members. */
  copyOf: string | undefined
  private readonly lockPath: string
  private saved = ''
  /** What our lock file holds. Undefined: there is none, because the disk took no writes. */
  private locked: string | undefined
  private kernelLock: DirectoryLock | undefined

  /** Changes nothing of a directory that another agent uses, even one in another container. */
  static async open(path: string): Promise<DataDirectory> {
    try {
      makeDirectory(path)
    } catch (error) {
      if (!diskRefuses(error)) throw unusable(path, error)
    }
    const lock = await lockDirectory(join(path, 'agent.lock'))
    if (lock === 'taken') throw inUse(path, runningOwnerOf(path))
    try {
      const data = new DataDirectory(path)
      data.kernelLock = lock
      return data
    } catch (error) {
      await lock?.close()
      throw error
    }
  }

  constructor(path: string) {
    this.keyringPath = keyringPathIn(path)
    this.path = path
    this.membersPath = join(path, 'members.json')
    this.lockPath = pidPathIn(path)
    this.copyOf = this.read()?.copyOf
    try {
      makeDirectory(path)
      this.lock(path)
    } catch (error) {
      // If the disk takes no writes, the agent runs without the lock: nobody else can write either.
      if (diskRefuses(error)) return
      if (error instanceof CommandFailure) throw error
      throw unusable(path, error)
    }
  }

  /** The folder of the key/value store: each wire format stores other data. */
  storePath(wire: KeyValueStore['wire']): string {
    return storePathIn(this.path, wire)
  }

  private lock(path: string): void {
    const ours = `${process.pid} ${startOf(process.pid) ?? ''}\n`
    try {
      writeFileSync(this.lockPath, ours, { flag: 'wx', mode: 0o600 })
    } catch (error) {
      if (systemCode(error) !== 'EEXIST') throw error
      const owner = runningOwnerOf(path)
      if (owner !== undefined) throw inUse(path, owner)
      writeFileSync(this.lockPath, ours, { mode: 0o600 })
    }
    this.locked = ours
  }

  /**
   * Somebody deleted it while we run. The system goes on taking writes to files that are open, and drops
   * them when the process ends.
   */
  get isGone(): boolean {
    if (this.locked === undefined) return false
    try {
      return readFileSync(this.lockPath, 'utf8') !== this.locked
    } catch (error) {
      return systemCode(error) === 'ENOENT'
    }
  }

  /** Addresses to join, `NAME/HOST:PORT`. A file that cannot be read counts as empty. */
  knownMembers(): string[] {
    return this.read()?.members ?? []
  }

  /** When the list of members was last written, in milliseconds since the epoch. */
  membersSavedAt(): number | undefined {
    try {
      return statSync(this.membersPath).mtimeMs
    } catch {
      return undefined
    }
  }

  /** The name by which those members knew this one. Releases up to 0.6 did not save it. */
  knownAs(): string | undefined {
    return this.read()?.name
  }

  /** Whether it had all keys when the last of those members went away. */
  wasLast(): boolean {
    return this.read()?.wasLast === true
  }

  private read(): z.infer<typeof membersSchema> | undefined {
    try {
      return membersSchema.parse(readJsonFile(this.membersPath))
    } catch {
      return undefined
    }
  }

  saveMembers(members: readonly Member[], hasAllKeys = false): void {
    const known = members
      .filter((member) => !member.local && member.name.isWellFormed())
      .slice(0, maxKnownMembers)
      .map(joinText)
    // An agent that ends up alone keeps the last members it knew.
    const before = known.length === 0 ? this.read() : undefined
    const name = members.find(({ local }) => local)?.name
    if (known.length > 0) this.write({ name, members: known })
    else if (before?.members.length) this.write({ ...before, wasLast: hasAllKeys })
    else if (before?.copyOf !== undefined) this.write(before)
  }

  /** After an intended leave, and in a copy, so that the next start does not rejoin by itself. */
  forgetMembers(): void {
    this.write({ members: [] })
  }

  forgetMember(name: string): void {
    const before = this.read()
    const members = before?.members.filter((entry) => savedMemberOf(entry).name !== name)
    if (members?.length !== before?.members.length)
      this.write({ ...before, members: members ?? [] })
  }

  private write(content: z.infer<typeof membersSchema>): void {
    const text = `${JSON.stringify({ ...content, copyOf: this.copyOf }, null, 2)}\n`
    if (text === this.saved) return
    writePrivately(this.membersPath, text)
    this.saved = text
  }

  /** If the lock cannot be removed, the next start finds that its owner is gone. */
  async release(): Promise<void> {
    try {
      // It may be that of another agent by now.
      if (!this.isGone) rmSync(this.lockPath, { force: true })
    } catch {}
    await this.kernelLock?.close()
  }
}

function pidPathIn(directory: string): string {
  return join(directory, 'agent.pid')
}

/** The other process that `agent.pid` names, if it runs where we can see it. */
function runningOwnerOf(directory: string): number | undefined {
  const text = readIfThere(pidPathIn(directory))?.toString() ?? ''
  const [owner = Number.NaN, start] = text.split(/\s+/).map(Number)
  return owner !== process.pid && isRunning(owner, start) ? owner : undefined
}

function inUse(path: string, owner: number | undefined): CommandFailure {
  const [who, advice] =
    owner === undefined
      ? ['another agent', 'that agent. It may run in another container with the same volume']
      : [
          `the running process ${owner}`,
          `process ${owner}. If that is no agent, remove ${pidPathIn(path)}`,
        ]
  return usageFailure(
    `--data-dir got ${path}, which ${who} uses; each agent takes one of its own.`,
    `Give another directory, or stop ${advice}.`,
    'ERR_DATA_DIR_IN_USE',
  )
}

export function storePathIn(dataDir: string, wire: KeyValueStore['wire']): string {
  return join(dataDir, wire === 'native' ? 'kv' : `kv-${wire}`)
}

/** Splits an entry of `knownMembers`. A member that was saved without a name goes by its address. */
export function savedMemberOf(entry: string): { readonly name: string; readonly address: string } {
  const slash = entry.indexOf('/')
  return { name: slash < 0 ? entry : entry.slice(0, slash), address: entry.slice(slash + 1) }
}

/** With the name, so that another process at that address is not mistaken for this member. */
function joinText({ name, host, port }: Member): string {
  const address = addressText(host, port)
  return name.includes('/') ? address : `${name}/${address}`
}

/** @param start when it started, as `startOf` told it; 0 where that was not known */
function isRunning(pid: number, start = 0): boolean {
  if (!Number.isSafeInteger(pid) || pid <= 0) return false
  try {
    process.kill(pid, 0)
  } catch (error) {
    if (systemCode(error) !== 'EPERM') return false
  }
  const now = startOf(pid)
  return start === 0 || now === undefined || now === start
}

/** Clock ticks from the start of the system to that of the process: field 22 of Linux' `stat`. */
function startOf(pid: number): number | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
    // The second field is the program's name in brackets, which may contain any character.
    const [state, ...fields] = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    // A zombie holds nothing: it was killed, and its parent has not collected it yet.
    if (state === 'Z' || state === 'X') return 0
    const start = Number(fields[18])
    return Number.isSafeInteger(start) ? start : undefined
  } catch {
    return undefined
  }
}

export function keyringPathIn(directory: string): string {
  return join(directory, 'keyring.json')
}

/** Refuses a directory that an agent could neither use nor create, and changes nothing. */
export function checkDataDirectory(path: string): void {
  let nearest = resolve(path)
  while (!existsSync(nearest) && nearest !== dirname(nearest)) nearest = dirname(nearest)
  if (!statSync(nearest).isDirectory()) throw unusable(path, `${nearest} is not a directory`)
  try {
    accessSync(nearest, constants.W_OK)
  } catch (error) {
    if (!diskRefuses(error)) throw unusable(path, error)
  }
}

function unusable(path: string, error: unknown): CommandFailure {
  return usageFailure(
    `--data-dir got ${path}, which cannot be used: ${reasonOf(error)}. It takes a directory that this user may write to.`,
  )
}
