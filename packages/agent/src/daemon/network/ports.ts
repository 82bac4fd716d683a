import { MemberlistError } from '@hearsay/memberlist'

const attempts = 64

/**
 * Calls `open` with the given port. If no port is given, it tries up to `attempts` ports from
 * `first` upwards. If all are in use, it lets the system choose.
 */
export async function place<Thing>(
  given: number | undefined,
  first: number,
  open: (port: number) => Promise<Thing>,
): Promise<Thing> {
  if (given !== undefined) return await open(given)
  for (let port = first; port < first + attempts; port++) {
    try {
      return await open(port)
    } catch (error) {
      const isTaken = error instanceof MemberlistError && error.code === 'ERR_ADDRESS_IN_USE'
      if (!isTaken) throw error
    }
  }
  return await open(0)
}
