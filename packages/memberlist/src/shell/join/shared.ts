/** Returns the promise that is pending under this key, or calls `start` to create it. */
export function shared<Result>(
  running: Map<string, Promise<Result>>,
  key: string,
  start: () => Promise<Result>,
): Promise<Result> {
  return running.getOrInsertComputed(key, () => start().finally(() => running.delete(key)))
}
