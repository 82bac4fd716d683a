import { MemberlistError } from '@hearsay/memberlist'

const attempts = 64

/** Opens on the given port, or if there is none, on the default one or the next that is free. */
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
