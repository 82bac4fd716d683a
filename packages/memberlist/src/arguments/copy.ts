import { hasOtherUses, isPlain, kindOf, type Shape, type Structure, structureOf } from './shape.ts'

/**
 * @internal Copies an object like a spread, and also reads the named fields from getters and
 * prototypes.
 */
export function withInherited<Options>(given: Options, names: readonly string[]): Options {
  const copy = { ...given } as Record<string, unknown>
  if (typeof given !== 'object' || given === null) return copy as Options
  for (const name of names) {
    if (name in given && !(name in copy)) copy[name] = Reflect.get(given, name)
  }
  return copy as Options
}

/**
 * Copies options into a plain object. Unknown options are kept, so that the call can refuse them,
 * but the private state of a delegate or class instance is left out.
 */
export function plainCopy(shape: Structure, given: unknown): object {
  const { fields = {}, hasMethods = false } = shape
  const copy = withInherited(given, Object.keys(fields)) as Record<string, unknown>
  for (const name of Object.keys(copy)) {
    const value = copy[name]
    if (!Object.hasOwn(fields, name)) {
      if (hasOtherUses(shape, given)) Reflect.deleteProperty(copy, name)
    } else if (typeof value === 'function') {
      const isHook = structureOf(fields[name]).is.includes('function')
      if (isHook && (hasMethods || !isPlain(given))) copy[name] = value.bind(given)
    } else if (typeof value === 'object') copy[name] = nestedCopy(fields[name], value)
  }
  return copy
}

function nestedCopy(shape: Shape | undefined, value: unknown): unknown {
  if (typeof shape !== 'object') return value
  if (Array.isArray(value)) return value.map((item) => nestedCopy(shape.each, item))
  const isOptions = kindOf(value) === 'object' || hasOtherUses(shape, value)
  return shape.fields !== undefined && isOptions ? plainCopy(shape, value) : value
}
