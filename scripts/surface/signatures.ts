// Turns what programs rely on in a type into lines of the report, so that a change that would break
// them removes a line, and a compatible one only adds lines.
import ts from 'typescript'

/** Whether programs give values of a type to us, get them from us, or both. */
export interface Flow {
  readonly isGiven: boolean
  readonly isGot: boolean
}

const NEEDS = ' needs: '

/** @param isListed whether a type is described under a name of its own */
export function factsOf(
  checker: ts.TypeChecker,
  type: ts.Type,
  path: string,
  flow: Flow,
  isListed: (type: ts.Type) => boolean,
): string[] {
  const choices = type.isUnion() ? type.types : [type]
  const unlisted = isListed(checker.getNonNullableType(type))
    ? []
    : choices.filter((choice) => !isListed(choice))
  // A program that gets a subtype still has what it was promised.
  const bases = flow.isGot && isOurs(type) ? (type.getBaseTypes() ?? []) : []
  const facts = [...unlisted, ...bases].flatMap((choice) => {
    const kind = kindOf(checker, choice)
    return kind === undefined ? [] : [`${path}: ${kind}`]
  })
  if (choices.some(({ flags }) => flags & (ts.TypeFlags.Undefined | ts.TypeFlags.Null))) {
    if (flow.isGiven) facts.push(`${path} is optional`)
  } else if (flow.isGot && !(type.flags & ts.TypeFlags.Void)) facts.push(`${path} is never missing`)
  for (const choice of unlisted.filter(isOurs)) {
    if (flow.isGot) facts.push(...callsOf(checker, choice, path))
    if (flow.isGiven && isWrittenByPrograms(checker, choice, flow)) {
      const required = choice.getProperties().filter((each) => !isOptional(each))
      const names = required.map(({ name }) => name.replace(/@\d+$/, '')).sort()
      facts.push(`${path}${NEEDS}{${names.join(' ')}}`)
    }
  }
  return facts
}

/** The promised lines that no longer hold. An object may need fewer properties than it did. */
export function brokenPromises(promised: Iterable<string>, present: ReadonlySet<string>): string[] {
  const needs = [...present].filter((line) => line.includes(NEEDS)).map(readNeeds)
  return [...promised].filter((line) => {
    if (!line.includes(NEEDS)) return !present.has(line)
    const before = readNeeds(line)
    return !needs.some(
      ({ path, names }) =>
        path === before.path && names.every((name) => before.names.includes(name)),
    )
  })
}

export function constructorsOf(type: ts.Type): ts.Signature[] {
  return type.getConstructSignatures().filter(({ declaration }) => {
    const flags = declaration === undefined ? 0 : ts.getCombinedModifierFlags(declaration)
    return !(flags & ts.ModifierFlags.NonPublicAccessibilityModifier)
  })
}

function readNeeds(line: string): { path: string; names: string[] } {
  const [path, names] = line.split(NEEDS)
  return { path, names: names.match(/[^{ }]+/g) ?? [] }
}

/** Our own types have no kind: their members describe them, whatever they are called. */
function kindOf(checker: ts.TypeChecker, type: ts.Type): string | undefined {
  if (type.flags & ts.TypeFlags.String) return 'string'
  if (type.flags & ts.TypeFlags.NumberLike) return 'number'
  if (type.flags & ts.TypeFlags.BigIntLike) return 'bigint'
  if (type.flags & ts.TypeFlags.BooleanLike) return 'boolean'
  if (checker.isArrayLikeType(type) && type.flags & ts.TypeFlags.Object) return 'array'
  const name =
    type.flags & ts.TypeFlags.Object && !isOurs(type) ? type.getSymbol()?.name : undefined
  return name?.startsWith('__') ? undefined : name
}

function callsOf(checker: ts.TypeChecker, type: ts.Type, path: string): string[] {
  const counts = ({ parameters }: ts.Signature, call: string): string[] => {
    const isRequired = ({ valueDeclaration: node }: ts.Symbol): boolean =>
      node !== undefined &&
      ts.isParameter(node) &&
      !checker.isOptionalParameter(node) &&
      node.dotDotDotToken === undefined
    const least = parameters.filter(isRequired).length
    return Array.from(
      { length: parameters.length - least + 1 },
      (_, more) => `${call} takes ${least + more}`,
    )
  }
  return [
    ...constructorsOf(type).flatMap((signature) => counts(signature, `${path} new`)),
    ...type.getCallSignatures().flatMap((signature) => {
      const isAsync = signature.getReturnType().getProperty('then') !== undefined
      return [...counts(signature, path), `${path} is ${isAsync ? 'async' : 'synchronous'}`]
    }),
  ]
}

/** Data that programs also get from us, such as a member, is passed back as it is, and may grow. */
function isWrittenByPrograms(checker: ts.TypeChecker, type: ts.Type, { isGot }: Flow): boolean {
  const properties = type.getProperties()
  if (properties.length === 0 || (type.getSymbol()?.flags ?? 0) & ts.SymbolFlags.Class) return false
  const isMethod = (property: ts.Symbol): boolean =>
    checker.getTypeOfSymbol(property).getCallSignatures().length > 0
  return !isGot || properties.some(isMethod)
}

function isOptional({ flags }: ts.Symbol): boolean {
  return (flags & ts.SymbolFlags.Optional) !== 0
}

export function isOurs(type: ts.Type): boolean {
  if (type.isIntersection()) return type.types.every(isOurs)
  // Pick, Omit and Partial are declared in TypeScript's library, but of what we give them.
  if (
    type.flags & ts.TypeFlags.Object &&
    (type as ts.ObjectType).objectFlags & ts.ObjectFlags.Mapped
  )
    return true
  const declarations = type.flags & ts.TypeFlags.Object ? type.getSymbol()?.declarations : undefined
  return (
    declarations?.every((node) => !node.getSourceFile().fileName.includes('/node_modules/')) ??
    false
  )
}
