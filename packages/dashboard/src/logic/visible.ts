/**
 * Matches invisible characters, except for line breaks, tabs and the two joiners that Persian,
 * Hindi and emoji need.
 */
const unseen = /(?![\t\n\r\u200c\u200d])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}]/gu

/**
 * Replaces invisible characters with escapes, because names, metadata and keys come from the
 * network. This includes characters that reverse the text direction, so that `txt.exe` cannot look
 * like `exe.txt`.
 */
export function visible(text: string): string {
  return text.replace(unseen, (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`)
}

const unseenRun = new RegExp(`((?:${unseen.source})+)`, 'u')

/** Splits a text so that its runs of invisible characters are at the odd positions. */
export function splitAtInvisible(text: string): string[] {
  return text.split(unseenRun)
}
