import { kindOf } from '../../arguments/shape.ts'
import type { Clock } from '../../clock.ts'
import { detached } from '../../context.ts'
import { channels } from '../../diagnostics.ts'
import { limits } from '../../limits.ts'
import { printWarning, reasonOf } from '../../user-errors.ts'
import { type RejectionReason, rejectionReasons } from '../../wire/rejection.ts'
import type { StreamRejection } from '../../wire/stream-refusal.ts'
import type { Logger } from '../setup/options.ts'
import type { Events } from './emitter.ts'
import type { MemberlistWarning, WarningCode } from './events.ts'

/** The same warning about the same host is not repeated within this time. */
const REPEAT_AFTER_MS = 30_000

/**
 * The explanation and advice that the operator gets when we reject a peer's message.
 * `Warnings.rejected` does not warn for a reason that has no entry.
 */
export const refusalSentences: Partial<Record<RejectionReason, string>> = {
  undecryptable: 'uses a gossip key that we do not have. Give both the same key',
  'no-key': 'encrypts, and we have no gossip key. Set the key of that cluster here',
  plaintext: 'does not encrypt, and we accept only encrypted messages. Give it the gossip key',
  'encryption-version': 'encrypts in a version that we do not know. Upgrade this member',
  'label-mismatch':
    'has the label of another cluster. Give both the same label, or keep them apart',
  'label-missing': 'has no label, and we have one. Give both the same label, or keep them apart',
  'label-unexpected': 'has a label, and we have none. Give both the same label, or keep them apart',
  version: 'speaks protocol versions that do not fit this cluster. Upgrade one of the two',
  'address-not-allowed': 'is not in the allow list',
  'name-conflict': 'uses the name of another member. Give it a name of its own',
  'incarnation-jump': 'sent an implausibly high incarnation. It was ignored',
  overload: 'sends more than we can handle. Some of its messages were dropped',
  checksum: 'sent a message that was damaged in transit',
}

/**
 * The warnings that always mean a broken set-up. Other codes also occur in a healthy cluster, so the
 * code that knows their cause decides whether to call `printOnce`.
 */
const ALWAYS_PRINTED: ReadonlySet<WarningCode> = new Set([
  'address-not-allowed',
  'links-blocked',
  'links-crowded',
  'name-taken',
  'udp-blocked',
  'version',
])

/**
 * Counts rejected network input, and warns the application about problems with peers and with its
 * own callbacks.
 *
 * Most warnings are rate-limited, so that they are not repeated for every packet. Each combination
 * of warning code and host has its own rate limit. We track up to `limits.warnedPeers`
 * combinations, and any others share one limit.
 */
export class Warnings {
  /** The number of rejected packets, streams and single messages, by reason. */
  readonly rejections = Object.fromEntries(rejectionReasons.map((reason) => [reason, 0])) as Record<
    RejectionReason,
    number
  >
  /** The delegate hooks that have already caused a warning about their return value. */
  private readonly faultyHooks = new Set<string>()
  private readonly warnedAt = new Map<string, number>()
  private readonly printed = new Set<WarningCode>()
  private hasWarnedOfForeignStream = false
  private readonly clock: Clock
  private readonly member: string
  private readonly events: Events
  private readonly logger: Logger | undefined

  constructor(member: string, events: Events, logger: Logger | undefined, clock: Clock) {
    this.clock = clock
    this.member = member
    this.events = events
    this.logger = logger
  }

  rejected(reason: RejectionReason, host: string, port: number): void {
    this.rejections[reason]++
    if (channels.rejected.hasSubscribers) {
      channels.rejected.publish({ member: this.member, reason, host, port })
    }
    const sentence = refusalSentences[reason]
    if (sentence === undefined) return
    this.warn(reason, `${host} ${sentence}.`, host, port)
  }

  /**
   * Like `rejected`, but also prints a wrong key or label. A packet is too little evidence for that,
   * since a port scanner's probe can look encrypted. A real member opens a stream whenever it joins,
   * or its packets go unanswered.
   */
  rejectedStream({ reason, otherLabel }: StreamRejection, host: string, port: number): void {
    this.rejected(reason, host, port)
    const sentence = refusalSentences[reason]
    // One byte marks a label, so random bytes can look labelled. A real label is text.
    const isNoise = /[\p{Cc}\uFFFD]/u.test(new TextDecoder().decode(otherLabel))
    if (sentence === undefined || reason === 'overload' || isNoise) return
    this.printOnce(reason, `${host} ${sentence}.`)
  }

  /**
   * Prints a warning about a broken set-up or lost data, once for each code, unless the application
   * has a logger or a listener.
   */
  printOnce(code: WarningCode, text: string): void {
    if (!this.wouldPrint(code)) return
    this.printed.add(code)
    printWarning(`${code}: ${text}`)
  }

  wouldPrint(code: WarningCode): boolean {
    const isHeard = Boolean(this.logger) || this.events.emitter.listenerCount('warning') > 0
    return !isHeard && !this.printed.has(code)
  }

  /**
   * Warns about a connection in another protocol. It warns only once, because a metrics scraper or
   * a health check keeps connecting and does no harm.
   */
  foreignStream(host: string, port: number): void {
    if (this.hasWarnedOfForeignStream) return
    this.hasWarnedOfForeignStream = true
    const text = `${host} is not a member: it sent another protocol, such as HTTP or TLS, to the gossip port. It may be using the wrong port.`
    this.warnNow({ type: 'warning', code: 'unknown-type', text, host, port })
  }

  /** @param text whole sentences */
  warn(code: WarningCode, text: string, host = '', port = 0): void {
    if (!this.isDue(`${code} ${host}`)) return
    this.warnNow(
      host === '' ? { type: 'warning', code, text } : { type: 'warning', code, text, host, port },
    )
  }

  /** Calls a hook of the delegate. If the hook throws, this warns and returns `otherwise`. */
  guarded<Answer>(hook: string, ask: () => Answer, otherwise: Answer): Answer {
    try {
      return detached(ask)
    } catch (error) {
      this.callbackFailed(`The delegate's ${hook}`, error)
      return otherwise
    }
  }

  /** Awaits a hook of the delegate. If the hook fails, this warns and returns `otherwise`. */
  async guardedAsync<Answer>(
    hook: string,
    ask: () => Answer | Promise<Answer>,
    otherwise: Answer,
  ): Promise<Answer> {
    try {
      return await detached(ask)
    } catch (error) {
      this.callbackFailed(`The delegate's ${hook}`, error)
      return otherwise
    }
  }

  /** Warns, once per hook, if a hook that must return a boolean has returned another type. */
  checkDecision(hook: string, answer: unknown, consequence: string): void {
    if (typeof answer === 'boolean' || this.faultyHooks.has(hook)) return
    this.faultyHooks.add(hook)
    const returned = `The delegate's ${hook} returned ${kindOf(answer)}`
    const text = `${returned}, so ${consequence}. Return true or false.`
    this.report({ type: 'warning', code: 'callback-failed', text })
  }

  /**
   * Warns that a callback of the application threw or rejected.
   * @param what names the callback
   * @param isEmitted false if the callback is a `warning` listener, which would only fail again
   */
  callbackFailed(what: string, error: unknown, isEmitted = true): void {
    if (!this.isDue(`callback-failed ${what}`)) return
    const text = `${what} failed: ${reasonOf(error)}. The member goes on.`
    this.report({ type: 'warning', code: 'callback-failed', text }, error, isEmitted)
  }

  /**
   * Warns about a mistake in the application's code. Without a logger or a listener, the warning
   * goes to stderr.
   */
  report(warning: MemberlistWarning, error?: unknown, isEmitted = true): void {
    if (isEmitted) this.events.emit(warning)
    const isLogged = this.log(warning, error)
    if (!isLogged && !(isEmitted && this.events.hasWarningListener))
      printWarning(warning.text, error)
  }

  /** Emits and logs a warning without a rate limit. The caller must limit its own warnings. */
  warnNow(warning: MemberlistWarning): void {
    this.events.emit(warning)
    this.log(warning)
    if (ALWAYS_PRINTED.has(warning.code)) this.printOnce(warning.code, warning.text)
  }

  /** Writes to the logger's debug level, if there is a logger. Each text has its own rate limit. */
  debug(data: object, text: string): void {
    if (!this.isDue(text)) return
    try {
      detached(() => this.logger?.debug(data, text))
    } catch {
      // The logger threw, or has no such level.
    }
  }

  /** Logs a warning, and returns whether a logger received it. pino expects the error in `err`. */
  private log({ type: _, text, ...data }: MemberlistWarning, err?: unknown): boolean {
    try {
      detached(() => this.logger?.warn(err === undefined ? data : { ...data, err }, text))
      return Boolean(this.logger)
    } catch {
      // The logger threw. Ignore its error, since we cannot log that either.
      return false
    }
  }

  private isDue(key: string): boolean {
    const now = this.clock.now()
    const known = this.warnedAt.has(key) || this.warnedAt.size < limits.warnedPeers
    const place = known ? key : ''
    const before = this.warnedAt.get(place)
    if (before !== undefined && now - before < REPEAT_AFTER_MS) return false
    this.warnedAt.delete(place)
    this.warnedAt.set(place, now)
    for (const [each, at] of this.warnedAt) {
      if (now - at < REPEAT_AFTER_MS) break
      this.warnedAt.delete(each)
    }
    return true
  }
}
