import { MemberlistError } from '@hearsay/memberlist'

const attempts = 64

export interface Placed<Thing> {
  readonly thing: Thing
  readonly insteadOf: number | undefined
}

/** Opens on the given port, or if there is none, on the default one or the next that is free. */
export async function place<Thing>(
  given: number | undefined,
  first: number,
  open: (port: number) => Promise<Thing>,
): Promise<Placed<Thing>> {
  if (given !== undefined) return { thing: await open(given), insteadOf: undefined }
  for (let port = first; port < first + attempts; port++) {
    try {
      return { thing: await open(port), insteadOf: port === first ? undefined : first }
    } catch (error) {
      const isTaken = error instanceof MemberlistError && error.code === 'ERR_ADDRESS_IN_USE'
      if (!isTaken) throw error
    }
  }
  return { thing: await open(0), insteadOf: first }
}
