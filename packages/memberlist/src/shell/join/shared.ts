/** Returns the promise that is pending under this key, or calls `start` to create it. */
export function shared<Result>(
  running: Map<string, Promise<Result>>,
  key: string,
  start: () => Promise<Result>,
): Promise<Result> {
  const result = running.get(key) ?? start().finally(() => running.delete(key))
  running.set(key, result)
  return result
}
