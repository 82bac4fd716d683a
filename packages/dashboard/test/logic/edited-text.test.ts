import { describe, expect, it } from 'vitest'
import { applyEdit, beginEdit, savedText } from '../../src/logic/edited-text.ts'

/** Each step is the content of the text field after an input, with `|` for the caret. */
function saved(original: string, steps: readonly string[]): string {
  const edit = (text, step) => applyEdit(text, step.replace('|', ''), step.indexOf('|'))
  return savedText(steps.reduce(edit, beginEdit(original)))
}

describe('An edited text', () => {
  it.each([
    ['keeps mixed endings', 'a\r\nb\nc\rd', ['a\nbx|\nc\nd'], 'a\r\nbx\nc\rd'],
    ['gives a new line the usual ending', 'a\rb\r\nc\r\n', ['a\n|\nb\nc\n'], 'a\r\n\rb\r\nc\r\n'],
    ['gives the first line break an LF', 'a', ['a\n|'], 'a\n'],
    ['drops the ending of a deleted line', 'a\r\nb\nc\rd', ['a\n|c\nd'], 'a\r\nc\rd'],
    ['drops the first of two adjacent endings', 'a\r\n\nb', ['a|\nb'], 'a\nb'],
    ['drops the second of two adjacent endings', 'a\r\n\nb', ['a\n|b'], 'a\r\nb'],
    ['keeps a CR that an edit moves next to an LF', 'a\rb\nc', ['a\n|\nc', 'a\nx|\nc'], 'a\rx\nc'],
    ['keeps CRLF after everything was deleted', 'a\r\nb', ['|', 'x\n|'], 'x\r\n'],
    ['keeps the endings if it is pasted over', 'a\rb\nc\n', ['x\na\nb\nc\n|'], 'x\na\rb\nc\n'],
    ['is restored by an undo', 'a\rb\nc\n', ['a|b\nc\n', 'a\n|b\nc\n'], 'a\rb\nc\n'],
  ])('%s', (_, original, steps, expected) => {
    expect(saved(original, steps)).toBe(expected)
  })
})
