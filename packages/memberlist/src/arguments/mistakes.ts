import { closest, consequences, isRespelling, isSureTypo } from './advice.ts'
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

/**
 * Describes each mistake in the arguments. Values may be secret, so the sentences usually name only
 * their types. An unknown name is quoted, with anything that looks like a secret masked.
 */
export function mistakesIn(signature: Signature, given: ArrayLike<unknown>): string[] {
  const parameters = Object.entries(signature)
  // When a method is passed to `forEach` or `map`, it also receives the index and the array. Those
  // two arguments are not mistakes.
  const isCallback = Array.isArray(given[2]) && given[2][given[1] as number] === given[0]
  const mistakes = parameters
    .slice(0, isCallback ? 1 : undefined)
    .flatMap(([name, shape], index) => mistakesOf(structureOf(shape), given[index], name, ''))
  const extra = isCallback ? undefined : given[parameters.length]
  // A method without parameters is often used as a listener, for example for a signal, and is then
  // passed an event. So for such a method only a plain object counts as a mistake.
  if (parameters.length === 0 ? isPlain(extra) : !isAbsent(extra)) {
    const names = Object.keys(signature).join(', ')
    mistakes.push(`Argument ${parameters.length + 1} is ignored, since the call takes (${names}).`)
  }
  return mistakes.filter((each) => each !== '')
}

/** @param prefix the path that messages put before the value's field names, such as `bind.` */
function mistakesOf(shape: Structure, given: unknown, name: string, prefix: string): string[] {
  const { is, each, fields } = shape
  const kind = kindOf(given)
  if (fields !== undefined && (kind === 'object' || hasOtherUses(shape, given)))
    return mistakesOfFields(shape, given as object, prefix)
  if (each !== undefined && Array.isArray(given)) {
    if (testOf(shape)(given)) return []
    return given.flatMap((item) => mistakesOf(structureOf(each), item, `${name}[]`, `${name}[].`))
  }
  if (testOf(is)(given)) return []
  const takes = is.replace('|undefined', '').replace('instance', 'object').replaceAll('|', ' or ')
  if (typeof given === 'string' && is.startsWith('"')) {
    // Accept the event name `error`, because `once` and `on` from `node:events` add a listener for
    // it to every emitter.
    if (given === 'error') return []
    const meant = closest(given.slice(0, 50), is.replaceAll('"', '').split('|'))
    const advice = meant === undefined ? `Use ${takes}.` : `Did you mean "${meant}"?`
    return [`${name} is ${quoted(given)}, which is unknown and has no effect. ${advice}`]
  }
  if (fields === undefined) {
    const consequence = consequences.get(prefix.slice(0, -1)) ?? 'The result may be wrong.'
    return [`${name} must be of type ${takes}, not ${kind}. ${consequence}`]
  }
  const meant = Object.keys(fields).find((field) => testOf(fields[field])(given))
  const example = meant ?? Object.keys(fields).join(', ')
  return [
    `${name} is ignored: it must be an object such as { ${example} }, not of type ${kind}.`,
    consequences.get(prefix + meant) ?? '',
  ]
}

function mistakesOfFields(shape: Structure, given: object, prefix: string): string[] {
  const { fields = {}, hasMethods = false } = shape
  const known = Object.keys(fields)
  const read = (name: string): unknown => Reflect.get(given, name)
  const absent = known.filter((name) => isAbsent(read(name)))
  const mistakes = known.flatMap((name) => {
    if (absent.includes(name)) return []
    return mistakesOf(structureOf(fields[name]), read(name), prefix + name, `${prefix}${name}.`)
  })
  const methods = isPlain(given) ? [] : Object.getOwnPropertyNames(Object.getPrototypeOf(given))
  const unknown: string[] = []
  for (const name of [...Object.keys(given), ...(hasMethods ? methods : [])]) {
    // Read the descriptor, because calling an unknown getter could have side effects.
    const value: unknown = Object.getOwnPropertyDescriptor(given, name)?.value
    const isMethod = typeof value === 'function' || methods.includes(name)
    if (known.includes(name) || (hasMethods ? !isMethod : isAbsent(value))) continue
    const meant = closest(name.slice(0, 50), absent)
    if (!isMeantForUs(shape, given, name, meant)) continue
    if (meant === undefined) unknown.push(quoted(prefix + name))
    else {
      const inner = Object.keys(structureOf(fields[meant]).fields ?? {})
        .slice(0, 3)
        .join(', ')
      const right = `${prefix}${meant}${inner && `: { ${inner} }`}`
      mistakes.push(`The option ${quoted(prefix + name)} is ignored. Did you mean ${right}?`)
      mistakes.push(consequences.get(prefix + meant) ?? '')
    }
  }
  if (unknown.length === 0) return mistakes
  return [...mistakes, `It ignores ${listOf(unknown)}; the options are ${listOf(known)}.`]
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
  // Unknown properties are normal on a class instance or a delegate. So report one only if it looks
  // like `secretKey` or `storage`, since ignoring those options does serious harm.
  if (hasOtherUses(shape, given)) return meant === 'secretKey' || meant === 'storage'
  return shape.hasMethods !== true || (isPlain(given) && meant !== '')
}

const quoted = (text: string): string => JSON.stringify(withoutSecrets(text).slice(0, 50))

function listOf(names: readonly string[]): string {
  return names.slice(0, 12).join(', ') + (names.length > 12 ? ` and ${names.length - 12} more` : '')
}
