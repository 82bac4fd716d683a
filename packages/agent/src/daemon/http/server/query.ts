/** Objects with this prototype inherit no names, and V8 keeps them faster than those with none. */
const noNames = Object.create(null) as object
/** What only `URLSearchParams` knows how to read. */
const encoded = /^\?|[%+\u0080-\uffff]/

/** The parameters of a query. If one is repeated, the first one counts, as in Go. */
export function parseQuery(search: string): Record<string, string> {
  const given = Object.create(noNames) as Record<string, string>
  if (encoded.test(search)) {
    for (const [name, value] of new URLSearchParams(search)) given[name] ??= value
    return given
  }
  for (let start = 0; start < search.length; ) {
    const ampersand = search.indexOf('&', start)
    const end = ampersand < 0 ? search.length : ampersand
    const pair = search.slice(start, end)
    const equals = pair.indexOf('=')
    if (equals >= 0) given[pair.slice(0, equals)] ??= pair.slice(equals + 1)
    else if (pair !== '') given[pair] ??= ''
    start = end + 1
  }
  return given
}
