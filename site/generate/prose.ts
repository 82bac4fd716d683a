/** Comments are plain text, and this becomes a page: what looks like a tag is none. */
export function prose(text: string): string {
  return text
    .split(/(`[^`]*`)/)
    .map((part) =>
      part.startsWith('`') ? part : part.replaceAll('<', '&lt;').replaceAll('{{', '{ {'),
    )
    .join('')
}
