/**
 * Returns the row to which a navigation key moves from row `at`, or undefined for any other key.
 */
export function rowAfterKey(
  key: string,
  at: number,
  page: number,
  count: number,
): number | undefined {
  const rows: Readonly<Record<string, number | undefined>> = {
    ArrowDown: at + 1,
    ArrowUp: at - 1,
    PageDown: at + page,
    PageUp: at - page,
    Home: 0,
    End: count - 1,
  }
  return rows[key]
}
