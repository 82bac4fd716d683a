import { closest, isRespelling, isSureTypo } from './advice.ts'
import { isFieldOfOurs } from './our-objects.ts'
import { withoutSecrets } from './secrets.ts'
import {
  hasOtherUses,
  isAbsent,
  isPlain,
  kindOf,
  type Shape,
  type Structure,
  structureOf,
  testOf,
} from './shape.ts'

/** A call's parameters by name, in their order. */
export type Signature = Readonly<Record<string, Shape>>

export interface Mistake {
  /** The parameter or option, such as `bind.host`. */
  readonly name: string
  readonly text: string
}

/**
 * Describes the first mistake in the arguments. Values may be secret, so the sentence usually names
 * only their types. An unknown name is quoted, with anything that looks like a secret masked.
 */
export function firstMistake(signature: Signature, given: ArrayLike<unknown>): Mistake | undefined {
  const parameters = Object.entries(signature)
  // When a method is passed to `forEach` or `map`, it also receives the index and the array. Those
  // two arguments are not mistakes.
  const isCallback = Array.isArray(given[2]) && given[2][given[1] as number] === given[0]
  const mistake = firstOf(parameters.slice(0, isCallback ? 1 : undefined), ([name, shape], index) =>
    mistakeOf(structureOf(shape), given[index], name, ''),
  )
  if (mistake !== undefined || isCallback) return mistake
  const extra = given[parameters.length]
  // A method without parameters is often used as a listener, for example for a signal, and is then
  // passed an event. So for such a method only a plain object counts as a mistake.
  if (parameters.length === 0 ? !isPlain(extra) : isAbsent(extra)) return undefined
  const takes = parameters.length === 0 ? 'none' : `(${Object.keys(signature).join(', ')})`
  const text = `Remove argument ${parameters.length + 1}, since the call takes ${takes}.`
  return { name: 'arguments', text }
}

/** @param prefix the path that messages put before the value's field names, such as `bind.` */
function mistakeOf(
  shape: Structure,
  given: unknown,
  name: string,
  prefix: string,
): Mistake | undefined {
  const { is, each, fields } = shape
  const kind = kindOf(given)
  if (fields !== undefined && (kind === 'object' || hasOtherUses(shape, given)))
    return mistakeOfFields(shape, given as object, prefix)
  if (each !== undefined && Array.isArray(given)) {
    return firstOf(given, (item) => mistakeOf(structureOf(each), item, `${name}[]`, `${name}[].`))
  }
  if (testOf(is)(given)) return undefined
  const kinds = is.split('|').filter((one) => one !== 'undefined')
  if (typeof given === 'string' && each !== undefined && testOf(each)(given)) {
    return { name, text: `${name} must be an array. Did you mean [${quoted(given)}]?` }
  }
  if (typeof given === 'string' && is.startsWith('"')) {
    // Accept the event name `error`, because `once` and `on` from `node:events` add a listener for
    // it to every emitter.
    if (given === 'error') return undefined
    const literals = kinds.filter((one) => one.startsWith('"')).map((one) => one.slice(1, -1))
    const meant = closest(given.slice(0, 50), literals)
    const advice = meant ? `Did you mean "${meant}"?` : `Use ${kinds.map(noun).join(' or ')}.`
    return { name, text: `${name} cannot be ${quoted(given)}. ${advice}` }
  }
  const known = Object.keys(fields ?? {})
  const example = known.find((field) => fields && testOf(fields[field])(given)) ?? listOf(known)
  const takes = kinds.map((one) =>
    one === 'object' && fields ? `an object such as { ${example} }` : noun(one),
  )
  const advice = kind === 'Promise' ? ' Is `await` missing?' : ''
  return { name, text: `${name} must be ${takes.join(' or ')}, not ${noun(kind)}.${advice}` }
}

function mistakeOfFields(shape: Structure, given: object, prefix: string): Mistake | undefined {
  const { fields = {}, hasMethods = false } = shape
  const known = Object.keys(fields)
  const read = (name: string): unknown => Reflect.get(given, name)
  const methods = isPlain(given) ? [] : Object.getOwnPropertyNames(Object.getPrototypeOf(given))
  const unknown = firstOf([...Object.keys(given), ...(hasMethods ? methods : [])], (name) => {
    if (known.includes(name) || isFieldOfOurs(given, name, fields)) return undefined
    // Read the descriptor, because calling an unknown getter could have side effects.
    const value: unknown = Object.getOwnPropertyDescriptor(given, name)?.value
    const isMethod = typeof value === 'function' || methods.includes(name)
    if (hasMethods ? !isMethod : isAbsent(value)) return undefined
    const absent = known.filter((each) => isAbsent(read(each)))
    const meant = closest(name.slice(0, 50), absent)
    if (!isMeantForUs(shape, given, name, meant)) return undefined
    const inner = meant && Object.keys(structureOf(fields[meant]).fields ?? {}).slice(0, 3)
    const advice = inner
      ? `Did you mean ${prefix}${meant}${inner.length > 0 ? `: { ${inner.join(', ')} }` : ''}?`
      : `The options are ${listOf(known)}.`
    return { name: 'options', text: `There is no option ${quoted(prefix + name)}. ${advice}` }
  })
  return (
    unknown ??
    firstOf(known, (name) => {
      const [value, path] = [read(name), prefix + name]
      if (isAbsent(value)) return undefined
      return mistakeOf(structureOf(fields[name]), value, path, `${path}.`)
    })
  )
}

const GO_HOOK = /^(getBroadcasts|notify(Msg|Join|Leave|Update|Conflict|Merge|Alive|PingComplete))$/i
/** The delegate hooks that users of Serf cannot set, because Serf does their work itself. */
const RESERVED_HOOK = /^(localState|mergeRemoteState|ackPayload|pingComplete|nodeMeta)$/

/**
 * Whether an unknown property was probably meant as an option or hook. Otherwise it is the object's
 * own state or helper method.
 */
function isMeantForUs(shape: Structure, given: object, name: string, meant = ''): boolean {
  const isMisspelt = isRespelling(name, meant) || isSureTypo(name, meant, !isPlain(given))
  if (isMisspelt && !name.startsWith('_')) return true
  if (GO_HOOK.test(name) || RESERVED_HOOK.test(name)) return true
  // Unknown properties are normal on a class instance or a delegate. So refuse one only if it looks
  // like `secretKey` or `storage`, since ignoring those options does serious harm.
  if (hasOtherUses(shape, given)) return meant === 'secretKey' || meant === 'storage'
  return shape.hasMethods !== true || (isPlain(given) && meant !== '')
}

function firstOf<Item>(
  items: readonly Item[],
  inspect: (item: Item, index: number) => Mistake | undefined,
): Mistake | undefined {
  let mistake: Mistake | undefined
  for (let index = 0; index < items.length && mistake === undefined; index++) {
    mistake = inspect(items[index], index)
  }
  return mistake
}

/** Turns a kind of `Structure.is` or of `kindOf` into words for a sentence. */
function noun(kind: string): string {
  if (/^("|undefined|null|NaN)/.test(kind)) return kind
  if (kind === 'instance') return 'an object'
  // `Member.name` ends in a property, whereas `Temporal.Duration` is the name of a class.
  return `${/^[aeio]/i.test(kind) ? 'an' : 'a'} ${kind.replace(/\.[a-z].*/, '')}`
}

const quoted = (text: string): string => JSON.stringify(withoutSecrets(text).slice(0, 50))

function listOf(names: readonly string[]): string {
  return names.slice(0, 12).join(', ') + (names.length > 12 ? ` and ${names.length - 12} more` : '')
}
