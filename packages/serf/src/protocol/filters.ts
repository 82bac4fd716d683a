import { RE2JS } from 're2js'
import { serfLimits } from '../limits.ts'
import type { Filter } from '../wire/messages.ts'
import type { SerfMember } from './membership.ts'

type Predicate = (member: Pick<SerfMember, 'name' | 'tags'>) => boolean

/** Compiling these walks Unicode tables, which takes as long as matching that many characters. */
const UNICODE_CLASS_SIZE = 64
const UNICODE_RANGE_SIZE = 512

/**
 * Compiles the filters of a query, or says why it cannot. Expressions have Go's syntax and are not
 * anchored. RE2 matches in time proportional to the size of the expression times that of the tag.
 */
export function compileFilters(filters: readonly Filter[]): Predicate | string {
  const size = filters.reduce((sum, each) => sum + ('tag' in each ? sizeOf(each.expression) : 0), 0)
  if (size > serfLimits.expressionSize)
    return `they expand to more than ${serfLimits.expressionSize} characters`
  try {
    const predicates = filters.map(compile)
    return (member) => predicates.every((holds) => holds(member))
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
}

function compile(filter: Filter): Predicate {
  if ('names' in filter) return ({ name }) => filter.names.includes(name)
  const pattern = RE2JS.compile(filter.expression)
  return ({ tags }) =>
    pattern.matcher(Object.hasOwn(tags, filter.tag) ? tags[filter.tag] : '').find()
}

/** An upper estimate from the text alone, because compiling a large expression is the costly part. */
function sizeOf(expression: string): number {
  const count = (pattern: RegExp): number => expression.match(pattern)?.length ?? 0
  let length = expression.length
  let factor = 1
  for (const [, group, min, max] of expression.matchAll(/(\)|\\E|)\{(\d+)(,\d*|)\}/g)) {
    const times = Math.max(1, Number(min), Number(max.slice(1)))
    if (group === '') length += times
    else factor *= times
  }
  return (
    length * factor +
    count(/\\p/gi) * UNICODE_CLASS_SIZE +
    count(/-(\\x\{|\\?[^ -~])/g) * UNICODE_RANGE_SIZE
  )
}
