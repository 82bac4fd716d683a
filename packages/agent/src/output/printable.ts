import { unprintable } from '@hearsay/input'

export { isPrintable, printable } from '@hearsay/input'

/**
 * Like `JSON.stringify`, but safe to print on a terminal. It also escapes the control characters
 * above U+001F, which `JSON.stringify` leaves unchanged.
 */
export function jsonText(
  value: unknown,
  indent?: number,
  replacer?: (key: string, value: unknown) => unknown,
): string {
  const json = JSON.stringify(value, replacer, indent)
  // This is the fast path for printable ASCII, which nearly all output is.
  if (!/[^\n -~]/.test(json)) return json
  return json.replace(unprintable, (character) => {
    if (character === '\n') return character
    const units = Array.from({ length: character.length }, (_, at) => character.charCodeAt(at))
    return units.map((unit) => `\\u${unit.toString(16).padStart(4, '0')}`).join('')
  })
}

// East Asian wide and full-width characters, and emoji, take two columns on a terminal.
const wide =
  /[\u1100-\u115f\u2e80-\u303e\u3041-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff00-\uff60\uffe0-\uffe6\u{1f300}-\u{1faff}\u{20000}-\u{3fffd}]/u
const zeroWidth = /^[\p{Mn}\p{Me}\p{Cf}]$/u

export function textWidth(text: string): number {
  let width = 0
  for (const character of text) {
    if (zeroWidth.test(character)) continue
    width += wide.test(character) ? 2 : 1
  }
  return width
}

/**
 * Truncates the text to the given number of terminal columns, and ends it with an ellipsis if it
 * was cut.
 */
export function fit(text: string, columns: number): string {
  if (textWidth(text) <= columns) return text
  if (columns <= 1) return columns === 1 ? '…' : ''
  let kept = ''
  let width = 0
  for (const character of text) {
    const next = width + textWidth(character)
    if (next > columns - 1) break
    kept += character
    width = next
  }
  return `${kept}…`
}

export function pad(text: string, columns: number): string {
  return text + ' '.repeat(Math.max(0, columns - textWidth(text)))
}

/** Breaks the text into lines at its spaces. A word that is wider than `width` stays whole. */
export function wrapped(text: string, width: number): string[] {
  const lines: string[] = []
  for (const word of text.split(' ')) {
    const line = lines.at(-1)
    if (line !== undefined && textWidth(`${line} ${word}`) <= width) {
      lines[lines.length - 1] = `${line} ${word}`
    } else lines.push(word)
  }
  return lines
}
