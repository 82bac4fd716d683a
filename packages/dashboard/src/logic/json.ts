/** Parses a JSON object. Returns undefined for invalid JSON and for any other type of value. */
export function objectOf(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value = JSON.parse(text) as unknown
    if (typeof value === 'object' && value !== null && !Array.isArray(value)) {
      return value as Record<string, unknown>
    }
  } catch {
    // The text is not valid JSON.
  }
  return undefined
}
