import { realTimers } from '../clock.ts'
import { printWarning } from '../user-errors.ts'
import { plainCopy } from './copy.ts'
import { mistakesIn, type Signature } from './mistakes.ts'
import { bitOf, bitsOf, structureOf, testOf } from './shape.ts'

/** Receives the argument warnings of one member, store or cluster. Each text is sent only once. */
interface WarningSink {
  warn(text: string): void
}

type Method = (this: unknown, ...given: unknown[]) => unknown

/** The maximum number of different warnings per sink, and of sentences per warning. */
const MAX_WARNINGS = 100
const MAX_SENTENCES = 20
/**
 * These error codes mean that the call has rejected an argument. The error explains the mistake, so
 * we do not warn about it as well.
 */
const REFUSALS = /^ERR_(KV_)?(CONFIG|OPTION|KEY|NAME)$/

const stderr: WarningSink = { warn: (text) => printWarning(text) }
const warned = new WeakMap<WarningSink, Set<string>>()
/** True while a call with a bad argument runs, so that the calls it makes do not warn again. */
let isInFaultyCall = false

/**
 * @internal Checks the arguments of a package's public calls against their declared types. Earlier
 * releases accepted wrong arguments, so a mistake causes only a warning, and the call still runs.
 */
export class Calls {
  private readonly signatures: Readonly<Record<string, Signature>>

  constructor(signatures: Readonly<Record<string, Signature>>) {
    this.signatures = signatures
  }

  /** Checks the arguments of a function or constructor. Call it after the checks that throw. */
  check(name: string, given: ArrayLike<unknown>, sink?: WarningSink): void {
    this.warn(this.describe(name, given), sink)
  }

  /** Makes the methods of a prototype or an object check their arguments. */
  guard<Self extends object>(
    type: string,
    target: Self,
    sinkOf?: (self: Self) => WarningSink,
  ): void {
    for (const name of Object.keys(this.signatures)) {
      const key = name.slice(type.length + 1)
      if (!name.startsWith(`${type}.`) || !(key in target)) continue
      const method = Reflect.get(target, key) as Method
      const value = guarded(method, this.signatures[name], (self, given) => {
        const call = (): unknown => Reflect.apply(method, self, given)
        return this.run(name, given, call, self === undefined ? undefined : sinkOf?.(self as Self))
      })
      Object.defineProperties(value, { name: { value: key }, length: { value: method.length } })
      Object.defineProperty(target, key, { value, configurable: true, writable: true })
    }
  }

  /**
   * Checks and runs a call that creates a member. The member has no listeners yet, so warnings go
   * to the logger in its options, or to stderr.
   */
  create<Result>(
    name: string,
    given: ArrayLike<unknown>,
    call: (warn: (text: string) => void) => Result,
  ): Result {
    const { logger } = (given[0] ?? {}) as { logger?: { warn(data: object, text: string): void } }
    const sink = logger
      ? { warn: (text: string) => logger.warn({ code: 'bad-argument' }, text) }
      : stderr
    return this.run(name, given, () => call((text) => this.warn(text, sink)), sink)
  }

  /**
   * Copies a call's options argument into plain objects, which can be spread or sent to a thread. A
   * spread alone would lose the getters and methods of a class instance.
   */
  copy<Options>(name: string, given: Options | undefined): Options {
    const shapes = Object.values(this.signatures[name])
    const shape = shapes.find((each) => typeof each === 'object' && each.fields !== undefined)
    return plainCopy(structureOf(shape ?? 'object'), given) as Options
  }

  /** Sends a warning to the sink, unless the sink has already received the same text. */
  warn(text: string | undefined, sink = stderr): void {
    const texts = warned.get(sink) ?? new Set()
    if (text === undefined || texts.has(text) || texts.size >= MAX_WARNINGS) return
    warned.set(sink, texts.add(text))
    try {
      sink.warn(text)
    } catch {
      printWarning(text)
    }
  }

  /** Runs the call and warns about its bad arguments, unless the call itself rejects them. */
  private run<Result>(
    name: string,
    given: ArrayLike<unknown>,
    call: () => Result,
    sink: WarningSink | undefined,
  ): Result {
    let text = this.describe(name, given)
    if (text === undefined) return call()
    const warn = (): void => {
      this.warn(text, sink)
      text = undefined
    }
    const failed = (error: unknown): never => {
      if (REFUSALS.test(String((error as { code?: unknown } | null)?.code))) text = undefined
      throw error
    }
    let result: Result | undefined
    try {
      isInFaultyCall = true
      result = call()
    } catch (error) {
      return failed(error)
    } finally {
      isInFaultyCall = false
      if (!(result instanceof Promise)) warn()
    }
    if (!(result instanceof Promise)) return result
    // The promise may never settle, so do not wait for it: warn once the pending microtasks have
    // run. If the call refuses its arguments, its promise has rejected by then, which cancels the
    // warning.
    realTimers.queueMicrotask(() => realTimers.nextTick(warn))
    return result.catch(failed).finally(warn) as Result
  }

  private describe(name: string, given: ArrayLike<unknown>): string | undefined {
    if (isInFaultyCall) return undefined
    try {
      const mistakes = [...new Set(mistakesIn(this.signatures[name], given))].slice(
        0,
        MAX_SENTENCES,
      )
      return mistakes.length === 0 ? undefined : `${name}: ${mistakes.join(' ')}`
    } catch {
      // If an argument is a proxy, inspecting it may throw. The call itself might still work, so
      // skip the check.
      return undefined
    }
  }
}

/**
 * Wraps a method so that its arguments are checked. A call with correct, plain arguments allocates
 * nothing. Four arguments are enough, because no public method has more parameters.
 */
function guarded(
  method: Method,
  signature: Signature,
  inspect: (self: unknown, given: unknown[]) => unknown,
): Method {
  const shapes = Object.values(signature)
  const all = [0, 1, 2, 3].map((at) => shapes[at] ?? 'undefined')
  const [first, second, third, fourth] = all.map(testOf)
  // Calling a validation function would cost as much as a fast method itself. So common arguments,
  // such as strings and `undefined`, are accepted by a bit mask instead.
  const [bits1, bits2, bits3, bits4] = all.map(bitsOf)
  /**
   * Counts bad calls per object. Building a warning is slow, so after many bad calls only an
   * occasional one is examined.
   */
  const failures = new WeakMap<object, number>()
  const isDue = (self: object): boolean => {
    const times = (failures.get(self) ?? 0) + 1
    failures.set(self, times)
    return times <= MAX_WARNINGS || times % 1_009 === 0
  }
  return function (a, b, c, d, e) {
    const fits =
      (bitOf(a) & bits1 || first(a)) &&
      (bitOf(b) & bits2 || second(b)) &&
      (bitOf(c) & bits3 || third(c)) &&
      (bitOf(d) & bits4 || fourth(d)) &&
      e === undefined
    if (fits || !isDue(this ?? method)) return method.call(this, a, b, c, d)
    return inspect(this, [a, b, c, d, e])
  }
}
