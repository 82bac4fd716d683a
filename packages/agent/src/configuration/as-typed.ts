// Node changes some input without an error. These checks refuse it, so that nothing is stored or
// sent but what the user has typed.
import { usageFailure } from '../failure.ts'

/** Node turns each invalid byte of an argument or variable into U+FFFD, and keeps no original. */
export function checkEncoding(text: string, source: string): void {
  if (!text.includes('\ufffd')) return
  throw usageFailure(
    `${source} is not UTF-8 (perhaps ISO 8859-1), or contains U+FFFD, which stands for lost bytes.`,
    'Convert it with `iconv -f latin1 -t utf8`. To store any bytes as a value, use --file or stdin.',
  )
}

/**
 * Refuses valid JSON of which `JSON.parse` loses something: digits of a number, or the first of two
 * fields with one name.
 * @param isText whether the numbers under this top-level field are used as text, so that `1.10`
 * differs from `1.1`
 */
export function checkJsonIsExact(
  json: string,
  source: string,
  isText: (field: string) => boolean = () => false,
): void {
  const objects: Set<string>[] = []
  let field = ''
  // Blanking the escapes keeps every offset, and lets a plain pattern find the end of a string.
  const tokens = json.replace(/\\./g, '__').matchAll(/("[^"]*")(\s*:)?|[{}]|-?\d[\d.e+-]*/gi)
  for (const token of tokens) {
    const [text, quoted, colon] = [token[0], token.at(1), token.at(2)]
    if (text === '{') objects.push(new Set())
    else if (text === '}') objects.pop()
    else if (quoted === undefined) checkNumber(text, source, isText(field))
    else if (colon !== undefined) {
      const name = JSON.parse(json.slice(token.index, token.index + quoted.length)) as string
      if (objects.at(-1)?.has(name)) throw usageFailure(`${source} has "${name}" twice.`)
      objects.at(-1)?.add(name)
      if (objects.length === 1) field = name
    }
  }
}

function checkNumber(typed: string, source: string, isText: boolean): void {
  const kept = String(Number(typed))
  if (typed === kept || (!isText && significantDigits(typed) === significantDigits(kept))) return
  // A text may be a token or a key.
  const change = isText ? 'a number that would lose digits' : `${typed}, which would become ${kept}`
  throw usageFailure(`${source} has ${change}; put the number in quotes.`)
}

function significantDigits(number: string): string {
  return /[1-9](.*[1-9])?/.exec(number.replace(/e.*|\./gi, ''))?.[0] ?? ''
}
