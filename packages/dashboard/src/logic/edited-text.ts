// A <textarea> turns every CRLF and lone CR into LF. These functions keep the original ending of
// each line beside the text, so that saving changes only what the user has edited.

export interface EditedText {
  /** The text as the <textarea> has it, with LF only. */
  readonly shown: string
  /** The real line ending for each LF in `shown`. */
  readonly endings: readonly string[]
  /** The text before the first edit. */
  readonly original: string
}

const lineEnding = /\r\n|\r|\n/g

export function beginEdit(original: string): EditedText {
  const endings = original.match(lineEnding) ?? []
  return { shown: original.replace(lineEnding, '\n'), endings, original }
}

/**
 * Applies one `input` event. Line breaks that replace others inherit their endings, and any further
 * ones get the most common ending of the original.
 * @param caret where the change ends in `shown`. It tells which of several adjacent line breaks was
 * added or deleted
 */
export function applyEdit(before: EditedText, shown: string, caret: number): EditedText {
  const first = beginEdit(before.original)
  // Undoing a deletion brings the line breaks back, but not their endings.
  if (shown === first.shown) return first
  const old = before.shown
  const tail = unchangedTail(old, shown, caret)
  const breaks = (text: string, from: number, to?: number) =>
    text.slice(from, to).split('\n').length - 1
  const kept = before.endings.length - breaks(old, old.length - tail)
  const usual = mostCommon(first.endings)
  const head = Array.from({ length: breaks(shown, 0, shown.length - tail) }, (_, index) =>
    index < kept ? before.endings[index] : usual,
  )
  return { ...before, shown, endings: [...head, ...before.endings.slice(kept)] }
}

export function savedText({ shown, endings }: EditedText): string {
  let index = 0
  return shown.replace(/\n/g, () => endings[index++])
}

/** Returns how many characters at the end of the text come after the change. */
function unchangedTail(old: string, shown: string, caret: number): number {
  const shorter = Math.min(old.length, shown.length)
  const commonTail = (max: number): number => {
    let length = 0
    while (length < max && old.at(-1 - length) === shown.at(-1 - length)) length++
    return length
  }
  const maxHead = shorter - commonTail(Math.min(shorter, shown.length - caret))
  let head = 0
  while (head < maxHead && old[head] === shown[head]) head++
  // If the whole text was pasted over, the caret is at its end, and the change may lie earlier.
  return commonTail(shorter - head)
}

function mostCommon(endings: readonly string[]): string {
  const count = (wanted: string) => endings.filter((each) => each === wanted).length
  return ['\n', '\r\n', '\r'].sort((a, b) => count(b) - count(a))[0]
}
