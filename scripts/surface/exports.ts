import { readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import ts from 'typescript'
import { constructorsOf, type Flow, factsOf } from './signatures.ts'

/** How many properties, parameters and results deep a type is followed. */
const DEPTH = 3
const GIVEN: Flow = { isGiven: true, isGot: false }
const GOT: Flow = { isGiven: false, isGot: true }

const isParameter = (step: string): boolean => /\(\d+\)$/.test(step)
const reversed = ({ isGiven, isGot }: Flow): Flow => ({ isGiven: isGot, isGot: isGiven })

interface Manifest {
  readonly name: string
  readonly private?: boolean
  readonly exports?: Readonly<Record<string, { readonly default?: string }>>
}

/** What the public entry points of a checkout export, as the compiler sees it. */
export class Exports {
  readonly checker: ts.TypeChecker
  readonly exported: { path: string; isValue: boolean; types: ts.Type[] }[]

  constructor(checkout: string) {
    const files = entryPoints(checkout)
    const base = readFileSync(join(checkout, 'tsconfig.base.json'), 'utf8')
    const { options } = ts.parseJsonConfigFileContent(JSON.parse(base), ts.sys, checkout)
    const program = ts.createProgram([...files.values()], options)
    this.checker = program.getTypeChecker()
    this.exported = [...files].flatMap(([name, file]) => {
      const source = program.getSourceFile(file)
      const module = source && this.checker.getSymbolAtLocation(source)
      if (module === undefined) throw new Error(`${file} exports nothing.`)
      return this.checker
        .getExportsOfModule(module)
        .filter((symbol) => !this.resolve(symbol).declarations?.some(isInternal))
        .map((symbol) => ({ path: `${name} ${symbol.name}`, ...this.describe(symbol) }))
    })
  }

  /** Every name and every fact of its type, by every path that leads to it. */
  all(): string[] {
    return this.lines(new Set(), () => [GIVEN, GOT])
  }

  /**
   * What programs can rely on, given how each type is used. The members of an exported type are
   * listed under its own name only.
   */
  promises(): string[] {
    const { given, got } = this.uses()
    return this.lines(new Set(this.exported.flatMap(({ types }) => types)), (type) => [
      { isGiven: given.has(type), isGot: got.has(type) },
    ])
  }

  /**
   * The options that programs may leave out, but may not set to `undefined` under
   * `exactOptionalPropertyTypes`, each as FILE:LINE NAME. A method cannot be declared to accept it.
   */
  refusingUndefined(): string[] {
    const { checker } = this
    const refusing = this.optionTypes()
      .flatMap((type) => type.getProperties().filter(isPublic))
      .filter((property) => {
        if (!(property.flags & ts.SymbolFlags.Optional)) return false
        if (property.declarations?.some(ts.isMethodSignature)) return false
        // A property that is merely optional has an internal type of its own in place of this one.
        const type = checker.getTypeOfSymbol(property)
        return type.isUnion() && !type.types.includes(checker.getUndefinedType())
      })
    return [...new Set(refusing.map(placeOf))].sort()
  }

  /** What programs only give to us or what is named so, in contrast to data such as a scenario. */
  private optionTypes(): ts.Type[] {
    const { given, got } = this.uses()
    return [...given].flatMap((type) => {
      const isNamed = (type.aliasSymbol ?? type.getSymbol())?.name.endsWith('Options') === true
      if (!isNamed) return got.has(type) ? [] : [type]
      return [type, ...this.partsOf(type).map(([, part]) => this.checker.getNonNullableType(part))]
    })
  }

  private lines(skipped: ReadonlySet<ts.Type>, flowsOf: (type: ts.Type) => Flow[]): string[] {
    const { checker } = this
    const below = (type: ts.Type, path: string, depth: number, flows: Flow[]): string[] => {
      const isListed = (each: ts.Type): boolean => depth > 0 && skipped.has(each)
      return [
        ...flows.flatMap((flow) => factsOf(checker, type, path, flow, isListed)),
        ...inside(type, path, depth, flows),
      ]
    }
    const inside = (type: ts.Type, path: string, depth: number, flows: Flow[]): string[] => {
      if (depth > 0 && skipped.has(checker.getNonNullableType(type))) return []
      if (type.isStringLiteral()) return [`${path} = ${JSON.stringify(type.value)}`]
      if (type.isUnion()) return type.types.flatMap((each) => inside(each, path, depth, flows))
      if (depth === DEPTH) return []
      return this.partsOf(type).flatMap(([step, part]) => [
        ...(step.startsWith('.') ? [path + step] : []),
        ...below(part, path + step, depth + 1, isParameter(step) ? flows.map(reversed) : flows),
      ])
    }
    return this.exported.flatMap(({ path, isValue, types }) => [
      path,
      ...(isValue ? [`${path} (value)`] : []),
      ...types.flatMap((type) => below(type, path, 0, flowsOf(type))),
    ])
  }

  /** The types that programs give to the exported values, and those that they get from them. */
  private uses(): Record<'given' | 'got', Set<ts.Type>> {
    const uses = { given: new Set<ts.Type>(), got: new Set<ts.Type>() }
    let level = this.exported.flatMap(({ isValue, types }) =>
      isValue ? types.map((type) => ({ type, isGiven: false })) : [],
    )
    // Generic types can expand without end.
    for (let depth = 0; depth < 4 * DEPTH; depth++) {
      level = level.flatMap(({ type, isGiven }) => {
        const seen = isGiven ? uses.given : uses.got
        // A program implements no class of ours; it hands back an instance.
        if (seen.has(type) || (isGiven && type.isClass())) return []
        seen.add(type)
        if (type.isUnion()) {
          const choices = [this.checker.getNonNullableType(type), ...type.types]
          return choices.map((choice) => ({ type: choice, isGiven }))
        }
        return this.partsOf(type).map(([step, part]) => ({
          type: part,
          isGiven: isGiven !== isParameter(step),
        }))
      })
    }
    return uses
  }

  private resolve(symbol: ts.Symbol): ts.Symbol {
    return symbol.flags & ts.SymbolFlags.Alias ? this.checker.getAliasedSymbol(symbol) : symbol
  }

  private describe(exported: ts.Symbol): { isValue: boolean; types: ts.Type[] } {
    const { checker } = this
    const symbol = this.resolve(exported)
    const isTypeOnly = exported.declarations?.some(ts.isTypeOnlyImportOrExportDeclaration)
    const isValue = (symbol.flags & ts.SymbolFlags.Value) !== 0 && !isTypeOnly
    const declared =
      symbol.flags & ts.SymbolFlags.Type ? [checker.getDeclaredTypeOfSymbol(symbol)] : []
    return { isValue, types: isValue ? [...declared, checker.getTypeOfSymbol(symbol)] : declared }
  }

  /** `.name` is a property, `[]` an element, `(0)` the first parameter and `()` the result. */
  partsOf(type: ts.Type): [step: string, type: ts.Type][] {
    const { checker } = this
    const element = checker.isArrayLikeType(type) ? type.getNumberIndexType() : undefined
    if (element !== undefined) return [['[]', element]]
    const parts: [string, ts.Type][] = []
    for (const property of type.getProperties().filter(isPublic)) {
      const part = checker.getTypeOfSymbol(property)
      // The wording of a constant, such as a help text, is no promise.
      const isText = part.isStringLiteral() && part.value.includes(' ')
      parts.push([`.${property.name}`, isText ? checker.getStringType() : part])
    }
    for (const signature of type.getCallSignatures()) {
      const result = signature.getReturnType()
      parts.push(['()', checker.getAwaitedType(result) ?? result])
      for (const [index, parameter] of signature.parameters.entries()) {
        parts.push([`(${index})`, checker.getTypeOfSymbol(parameter)])
      }
    }
    for (const { parameters } of constructorsOf(type)) {
      for (const [index, parameter] of parameters.entries()) {
        parts.push([` new(${index})`, checker.getTypeOfSymbol(parameter)])
      }
    }
    return parts
  }
}

function placeOf({ name, declarations: [node] = [] }: ts.Symbol): string {
  if (node === undefined) return `${name}, in a Partial<…>: use Optional<…>`
  const file = node.getSourceFile()
  const { line } = file.getLineAndCharacterOfPosition(node.getStart())
  return `${relative('.', file.fileName)}:${line + 1} ${name}`
}

function isPublic({ name, declarations = [] }: ts.Symbol): boolean {
  if (/^(#|__@|prototype$)/.test(name)) return false
  return declarations.every(
    (node) =>
      !node.getSourceFile().fileName.includes('/node_modules/') &&
      !(ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier) &&
      !isInternal(node),
  )
}

function isInternal(node: ts.Node): boolean {
  return ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal')
}

/** These entry points are for our own packages. */
const NOT_PUBLIC = ['./engine', './internal', './links', './wire']

/** The source files by the names that import them. */
function entryPoints(checkout: string): Map<string, string> {
  const files = new Map<string, string>()
  for (const folder of readdirSync(join(checkout, 'packages'))) {
    const path = (file: string): string => join(checkout, 'packages', folder, file)
    const manifest = JSON.parse(readFileSync(path('package.json'), 'utf8')) as Manifest
    if (manifest.private) continue
    const { name, exports = {} } = manifest
    for (const [subpath, { default: built }] of Object.entries(exports)) {
      if (built === undefined || NOT_PUBLIC.includes(subpath)) continue
      files.set(name + subpath.slice(1), path(built.replace(/dist(.*)\.c?js$/, 'src$1.ts')))
    }
  }
  return files
}
