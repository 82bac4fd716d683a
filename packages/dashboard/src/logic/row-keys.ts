/**
 * Returns the row to which a navigation key moves from row `at`, or undefined for any other key.
 */
export function rowAfterKey(
  key: string,
  at: number,
  page: number,
  count: number,
): number | undefined {
  switch (key) {
    case 'ArrowDown':
      return at + 1
    case 'ArrowUp':
      return at - 1
    case 'PageDown':
      return at + page
    case 'PageUp':
      return at - page
    case 'Home':
      return 0
    case 'End':
      return count - 1
    default:
      return undefined
  }
}
