import type { LastWords } from '@hearsay/memberlist/internal'
import { Emitter } from '../common/emitter.ts'
import { HearsayError } from '../common/errors.ts'
import type { ClusterSettings } from '../config/settings.ts'
import { type MemberThread, onThisThread, onWorker } from '../runtime/member/member-thread.ts'
import type { FromMember, PlainMember, Problem } from '../runtime/member/messages.ts'

/** A process of the cluster. This is a snapshot, and does not change. */
export interface Member {
  readonly name: string
  readonly host: string
  /** Of gossip. */
  readonly port: number
  /** The `meta` that it gave to `joinCluster`. */
  readonly meta: Readonly<Record<string, unknown>>
}

/**
 * `join`: a process has joined. `leave`: a process said goodbye. `fail`: a process no longer
 * answers.
 */
export type MemberEvent = 'join' | 'leave' | 'fail'
export type MemberListener = (event: { readonly member: Member }) => unknown

/** What the rest of the cluster does when members change. */
export interface MembershipHooks {
  present(member: PlainMember): void
  absent(name: string, how: 'left' | 'failed'): void
}

/** Names that are remembered. */
const MAX_GONE = 1_000

/** The present members, as reported by the member on its own thread. */
export class Membership {
  private readonly byName = new Map<string, Member>()
  private readonly plain = new Map<string, PlainMember>()
  private readonly settings: ClusterSettings
  private readonly hooks: MembershipHooks
  private readonly thread: MemberThread
  private readonly emitters: Record<MemberEvent, Emitter<Parameters<MemberListener>>>
  private opened: (message: FromMember) => void = () => undefined
  private joined: (problem: Problem | undefined) => void = () => undefined
  private left: () => void = () => undefined
  /** Restarted members that are about to be reported as present again. */
  private readonly returning = new Map<string, PlainMember>()
  /** Names of those that went last. */
  private readonly gone = new Set<string>()
  private own: Member | undefined
  private snapshot: readonly Member[] | undefined

  /** @param start runs the member, and says where its messages go */
  constructor(
    settings: ClusterSettings,
    hooks: MembershipHooks,
    start: (hear: (message: FromMember) => void) => MemberThread = settings.thread
      ? onWorker
      : (hear) => onThisThread(hear, settings.member),
  ) {
    this.settings = settings
    this.hooks = hooks
    const emitter = () =>
      new Emitter<Parameters<MemberListener>>((error) => {
        settings.logger.warn(`A listener for members failed: ${String(error)}`)
      })
    this.emitters = { join: emitter(), leave: emitter(), fail: emitter() }
    this.thread = start((message) => {
      this.hear(message)
    })
  }

  /** Opens the member. If it throws, the caller has to leave. @throws HearsayError ERR_START */
  async open(): Promise<Member> {
    const { name, hosts, port, advertise, app, keys, meta, settings, neighbours } = this.settings
    const answer = new Promise<FromMember>((resolve) => (this.opened = resolve))
    this.thread.send({
      type: 'open',
      request: {
        name,
        hosts,
        port,
        otherThan: neighbours?.awaitedPorts ?? [],
        advertise,
        label: app,
        keys,
        meta: Object.keys(meta).length === 0 ? new Uint8Array() : Buffer.from(JSON.stringify(meta)),
        settings,
      },
    })
    const message = await answer
    if (message.type === 'opened') return this.self
    const reason = message.type === 'not-opened' ? message.problem.reason : 'its thread ended'
    throw new HearsayError('ERR_START', `This process could not become a member: ${reason}`)
  }

  get isOpen(): boolean {
    return this.own !== undefined
  }

  get self(): Member {
    if (this.own === undefined) throw new HearsayError('ERR_CLOSED', 'The member is not open yet.')
    return this.own
  }

  /** The other members, with the data that links need. */
  get others(): Iterable<PlainMember> {
    return this.plain.values()
  }

  /** Whether the application of this member hangs, although the member itself answers. */
  isStuck(name: string): boolean {
    return this.plain.get(name)?.isStuck ?? false
  }

  /**
   * All present members, this one included, sorted by name. The same array until something changes.
   */
  get members(): readonly Member[] {
    this.snapshot ??= Object.freeze(
      [...this.byName.values()].sort((one, other) => (one.name < other.name ? -1 : 1)),
    )
    return this.snapshot
  }

  /** @throws HearsayError ERR_MEMBER_GONE, ERR_UNKNOWN_MEMBER */
  checkPresent(member: string | { readonly name: string }): void {
    const name = typeof member === 'string' ? member : member.name
    if (this.byName.has(name)) return
    if (typeof member !== 'string' || this.gone.has(name)) {
      throw new HearsayError('ERR_MEMBER_GONE', `${name} has left or failed. Nothing ran.`)
    }
    const text = `No process here is called "${name.slice(0, 100)}". Nothing ran. \`members\` has the names.`
    throw new HearsayError('ERR_UNKNOWN_MEMBER', text)
  }

  on(event: MemberEvent, listener: MemberListener): () => void {
    return this.emitters[event].add(listener)
  }

  /** Another process has this name now: reports that the old one failed and the new one joined. */
  restarted(name: string): void {
    const member = this.plain.get(name)
    if (member === undefined) return
    this.absent(name, 'failed')
    this.returning.set(name, member)
    // Code that compares the members once a turn has to see that the old one is gone.
    setImmediate(() => {
      if (this.returning.delete(name)) this.present(member)
    })
  }

  takeLinks(port: number): void {
    this.thread.send({ type: 'take-links', port })
  }

  /**
   * Resolves after the first attempt or after the given time. Either way it goes on looking for
   * others.
   * @throws HearsayError ERR_NAME_TAKEN
   */
  async join(addresses: readonly string[], withinMs: number): Promise<void> {
    const problem = await new Promise<Problem | undefined>((resolve) => {
      this.joined = resolve
      setTimeout(resolve, withinMs, undefined).unref()
      this.thread.send({ type: 'join', addresses })
    })
    if (problem?.code === 'ERR_NAME_TAKEN') throw new HearsayError('ERR_NAME_TAKEN', problem.reason)
    if (problem !== undefined) {
      this.settings.logger.warn(`${problem.reason} This process goes on alone, and keeps trying.`)
    }
  }

  /** Says goodbye and ends the member within the given time. Never rejects. */
  async leave(withinMs: number): Promise<void> {
    await new Promise<void>((resolve) => {
      this.left = resolve
      setTimeout(resolve, withinMs).unref()
      this.thread.send({ type: 'leave' })
    })
    await this.thread.stop()
  }

  /** Leaves while the process is exiting. */
  leaveNow(withinMs: number, lastWords: readonly LastWords[]): void {
    this.thread.leaveNow(withinMs, lastWords)
  }

  private hear(message: FromMember): void {
    switch (message.type) {
      case 'opened':
        // At once: what comes next may be about this member.
        this.own = snapshotOf(message.self)
        this.byName.set(this.own.name, this.own)
        this.opened(message)
        return
      case 'not-opened':
        if (this.isOpen) {
          this.settings.logger.warn(
            `The thread that keeps this process in the cluster failed: ${message.problem.reason}. ` +
              'The others take it for crashed. Restart this process.',
          )
        }
        this.opened(message)
        return
      case 'present':
        this.present(message.member)
        return
      case 'absent':
        this.absent(message.name, message.how)
        return
      case 'joined':
        this.joined(message.problem)
        return
      case 'warning':
        this.settings.logger.warn(message.text)
        return
      case 'other-app':
        // Otherwise it looks for a process that had our port before.
        if (this.settings.discovery.by === 'addresses') {
          this.settings.logger.warn(
            `${message.host} belongs to another \`app\`. Give both the same one, or keep them apart.`,
          )
        }
        return
      case 'left':
        this.left()
        return
      case 'still-here?':
        return
    }
  }

  private present(plain: PlainMember): void {
    if (plain.name === this.own?.name) {
      // This machine may have another address now.
      this.own = snapshotOf(plain)
      this.byName.set(plain.name, this.own)
      this.snapshot = undefined
      return
    }
    this.returning.delete(plain.name)
    this.gone.delete(plain.name)
    const isNew = !this.byName.has(plain.name)
    const member = snapshotOf(plain)
    this.byName.set(plain.name, member)
    this.snapshot = undefined
    this.plain.set(plain.name, plain)
    this.hooks.present(plain)
    if (isNew) this.emitters.join.emit({ member })
  }

  private absent(name: string, how: 'left' | 'failed'): void {
    this.returning.delete(name)
    const member = this.byName.get(name)
    if (member === undefined || member === this.own) return
    this.byName.delete(name)
    this.gone.add(name)
    const [first] = this.gone
    if (this.gone.size > MAX_GONE && first !== undefined) this.gone.delete(first)
    this.plain.delete(name)
    this.snapshot = undefined
    this.hooks.absent(name, how)
    this.emitters[how === 'left' ? 'leave' : 'fail'].emit({ member })
  }
}

function snapshotOf({ name, host, port, meta }: PlainMember): Member {
  return Object.freeze({ name, host, port, meta: Object.freeze(metaOf(meta)) })
}

/** The metadata of other programs may be anything. */
function metaOf(bytes: Uint8Array): Record<string, unknown> {
  try {
    const value: unknown = JSON.parse(Buffer.from(bytes).toString('utf8'))
    const isObject = typeof value === 'object' && value !== null && !Array.isArray(value)
    return isObject ? { ...value } : {}
  } catch {
    return {}
  }
}
