import { RE2JS } from 're2js'
import { serfLimits } from '../limits.ts'
import type { Filter } from '../wire/messages.ts'
import type { SerfMember } from './membership.ts'

type Predicate = (member: Pick<SerfMember, 'name' | 'tags'>) => boolean

/**
 * Unicode classes and ranges are short to write but slow to compile, because the compiler scans
 * Unicode tables. So each one counts as this many characters in the size of an expression.
 */
const UNICODE_CLASS_SIZE = 64
const UNICODE_RANGE_SIZE = 512

/**
 * Compiles the filters of a query into a predicate, or returns the reason why they are invalid.
 * Expressions have Go's syntax and are not anchored. RE2's matching time is proportional to the
 * size of the expression times the size of the tag.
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

/**
 * Estimates an upper bound for the compiled size of an expression. It looks only at the text,
 * because compiling a large expression is the expensive step that the limit must prevent.
 */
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
