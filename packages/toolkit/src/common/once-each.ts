/** Wraps `warn` so that each distinct warning is logged only once. */
export function onceEach(warn: (text: string) => void): (text: string) => void {
  const given = new Set<string>()
  return (text) => {
    if (!given.has(text)) warn(text)
    given.add(text)
  }
}
