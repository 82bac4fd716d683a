import { endpointText } from '@hearsay/memberlist/internal'
import { RESERVED } from './common/checks.ts'
import { HearsayError } from './common/errors.ts'
import { Directory, type EntryListener, type Listing } from './directory.ts'
import type { Road } from './road.ts'

/** Changes of the directory are published on this topic. The same name asks for a full listing. */
export const DIRECTORY = `${RESERVED}directory`

/** Of a member that has links, but does not use this package. */
const SAYS_NOTHING: Listing = { life: '', version: 0, entries: [] }

/** The directory of a process that has become a member, with all members that it knows already. */
export function openDirectory(road: Road, listener: EntryListener): Directory {
  const directory = new Directory(
    road.self.name,
    {
      tell: (change) => {
        // Nobody needs changes of a process that is leaving.
        if (!road.isLeaving) void road.publish(DIRECTORY, change, false)
      },
      ask: async (member, after) => {
        const question = { target: () => member, key: undefined, name: DIRECTORY, data: after }
        const listing = road.requests.ask(question, {}) as Promise<Listing | undefined>
        return await listing.catch((error: unknown) => {
          const isOther = error instanceof HearsayError && error.code === 'ERR_NO_HANDLER'
          return isOther ? SAYS_NOTHING : undefined
        })
      },
      restarted: (member) => road.membership.restarted(member),
      addressOf: (name) => {
        const member = road.membership.members.find((each) => each.name === name)
        return member && endpointText(member.host, member.port)
      },
    },
    listener,
  )
  for (const { name, linkPort } of road.membership.others) {
    if (linkPort > 0) directory.present(name)
  }
  return directory
}
