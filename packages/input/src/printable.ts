/**
 * Matches characters that are unsafe to print: terminal escape sequences, line breaks, text
 * direction marks and invisible characters. Names, metadata and messages come from the network, so
 * we escape these characters. The two zero-width joiners are allowed, because Persian, Hindi and
 * emoji need them.
 */
export const unprintable = /(?![\u200c\u200d])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}]/gu

export function isPrintable(text: string): boolean {
  return text.search(unprintable) === -1
}

export function printable(text: string): string {
  return text.replace(unprintable, (character) => {
    const code = character.codePointAt(0) ?? 0
    if (code < 0x100) return `\\x${code.toString(16).padStart(2, '0')}`
    return code < 0x10000 ? `\\u${code.toString(16).padStart(4, '0')}` : `\\u{${code.toString(16)}}`
  })
}

/** Like `printable`, but the frames of a stack trace stay on lines of their own. */
export function printableWithStack(text: string): string {
  return text
    .split(/\n(?= {4}at )/)
    .map(printable)
    .join('\n')
}
