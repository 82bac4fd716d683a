// The checks install frameworks and tools that no lock file lists. A date locks all of them at once,
// with their dependencies, so that somebody else's release cannot fail an unrelated change.

/** Move it forward when a nightly run, which takes the newest versions, has passed. */
const PUBLISHED_BEFORE = '2027-01-09T19:00:00Z'

/** Makes every npm that this process starts ignore later versions, except under `--nightly`. */
export function lockVersions(): void {
  if (process.env.CHECK_NIGHTLY !== '1') process.env.npm_config_before ??= PUBLISHED_BEFORE
}

/** pnpm takes an age in minutes where npm takes a date. */
export function pnpmLockFlags(): string[] {
  const before = process.env.npm_config_before
  if (before === undefined) return []
  const minutes = Math.max(0, Math.floor((Date.now() - Date.parse(before)) / 60_000))
  return [`--config.minimum-release-age=${minutes}`]
}
