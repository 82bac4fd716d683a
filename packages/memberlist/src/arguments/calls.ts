import { outdatedRuntime } from '../outdated-runtime.ts'
import { plainCopy } from './copy.ts'
import { firstMistake, type Mistake, type Signature } from './mistakes.ts'
import { bitOf, bitsOf, type Shape, structureOf, testOf } from './shape.ts'

type Method = (this: unknown, ...given: unknown[]) => unknown

/** Creates a package's error for a wrong argument. `name` is that of the parameter or option. */
export type Refusal = (text: string, name: string) => Error

/**
 * @internal Checks the arguments of a package's public calls against their declared types, and
 * refuses unknown options, wrong types and extra arguments.
 */
export class Calls {
  private readonly refusal: Refusal
  private readonly signatures: Readonly<Record<string, Signature>>
  private readonly rejecting: readonly string[]

  /** @param rejecting the methods that return a promise, and so reject instead of throwing */
  constructor(
    refusal: Refusal,
    signatures: Readonly<Record<string, Signature>>,
    rejecting: readonly string[],
  ) {
    this.refusal = refusal
    this.signatures = signatures
    this.rejecting = rejecting
  }

  /**
   * Throws if the arguments of a function or constructor are wrong. Every use of a package begins
   * with such a call, so this method also throws if the runtime is too old.
   */
  check(name: string, given: ArrayLike<unknown>): void {
    const outdated = outdatedRuntime()
    if (outdated !== undefined) throw this.refusal(outdated, 'runtime')
    const error = this.errorOf(name, given)
    if (error !== undefined) throw error
  }

  /** Makes the methods of a prototype or an object check their arguments. */
  guard(type: string, target: object): void {
    for (const name of Object.keys(this.signatures)) {
      const key = name.slice(type.length + 1)
      if (!name.startsWith(`${type}.`) || !(key in target)) continue
      const method = Reflect.get(target, key) as Method
      const value = guarded(method, this.signatures[name], (self, given) => {
        const error = this.errorOf(name, given)
        if (error === undefined) return Reflect.apply(method, self, given)
        if (this.rejecting.includes(name)) return Promise.reject(error)
        throw error
      })
      Object.defineProperties(value, { name: { value: key }, length: { value: method.length } })
      Object.defineProperty(target, key, { value, configurable: true, writable: true })
    }
  }

  /**
   * Copies a call's options argument into plain objects, which can be spread or sent to a thread. A
   * spread alone would lose the getters and methods of a class instance.
   */
  copy<Options>(name: string, given: Options | undefined): Options {
    const shape = Object.values(this.signatures[name]).find(isOptions)
    return plainCopy(structureOf(shape ?? 'object'), given) as Options
  }

  private errorOf(name: string, given: ArrayLike<unknown>): Error | undefined {
    let mistake: Mistake | undefined
    try {
      mistake = firstMistake(this.signatures[name], given)
    } catch {
      // A proxy, as from a configuration library, may throw when it is inspected. The call reads
      // only the options that it knows, and may still work.
    }
    return mistake && this.refusal(`${name}: ${mistake.text}`, mistake.name)
  }
}

const isOptions = (shape: Shape): boolean => structureOf(shape).fields !== undefined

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
  // Null in place of options counts as absent, but a parameter's default replaces only `undefined`.
  const withoutNull = (given: unknown, at: number): unknown =>
    given === null && isOptions(shapes[at] ?? 'any') ? undefined : given
  const [first, second, third, fourth] = all.map((shape) => {
    const test = testOf(shape)
    return isOptions(shape) ? (given: unknown) => given !== null && test(given) : test
  })
  // Calling a validation function would cost as much as a fast method itself. So common arguments,
  // such as strings and `undefined`, are accepted by a bit mask instead.
  const [bits1, bits2, bits3, bits4] = all.map(bitsOf)
  return function (a, b, c, d, e) {
    const fits =
      (bitOf(a) & bits1 || first(a)) &&
      (bitOf(b) & bits2 || second(b)) &&
      (bitOf(c) & bits3 || third(c)) &&
      (bitOf(d) & bits4 || fourth(d)) &&
      e === undefined
    return fits ? method.call(this, a, b, c, d) : inspect(this, [a, b, c, d, e].map(withoutNull))
  }
}
