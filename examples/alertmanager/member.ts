// A member of an Alertmanager cluster that hears of silences and can make one.
import { randomUUID } from 'node:crypto'
import { Memberlist } from '@hearsay/memberlist'
import { openTlsTransport, type TlsOptions } from '@hearsay/memberlist/transport'
import { joinAsGuest, onNewMessage } from '../guest.ts'
import { MAX_BYTES, newSilence, type Silence, silencesIn, silencesInState } from './silence.ts'

export class SilenceWatcher {
  private readonly list: Memberlist

  /** @param found is called for each silence, the existing ones included */
  static async join(
    peer: string,
    found: (silence: Silence) => void,
    {
      bind,
      tls,
    }: { readonly bind?: string | undefined; readonly tls?: TlsOptions | undefined } = {},
  ): Promise<SilenceWatcher> {
    const seen = new Set<string>()
    const look = (silences: readonly Silence[]): void => {
      for (const silence of silences) {
        if (seen.has(silence.id)) continue
        seen.add(silence.id)
        found(silence)
      }
    }
    return new SilenceWatcher(await joinAsGuest(peer, bind, (host) => open(host, tls, look)))
  }

  private constructor(list: Memberlist) {
    this.list = list
  }

  /** Mutes all alerts with this label, at all Alertmanagers. */
  silence(label: string, forMs: number, comment: string): void {
    spread(this.list, newSilence(label, forMs, comment))
  }

  /** Sends what is still being gossiped, and leaves. */
  async leave(): Promise<void> {
    await this.list[Symbol.asyncDispose]()
  }
}

async function open(
  host: string,
  tls: TlsOptions | undefined,
  look: (silences: readonly Silence[]) => void,
): Promise<Memberlist> {
  const bind = { host, port: 0 }
  let lastState: Uint8Array = new Uint8Array()
  const list = await Memberlist.create({
    // Alertmanagers wait by their place in the order of all names before they notify. A member that
    // sorts before them delays every notification by 15 s.
    name: `zz-silences-${randomUUID().slice(0, 8)}`,
    ...(tls ? { transport: await openTlsTransport({ ...bind, tls }) } : { bind }),
    delegate: {
      // Alertmanagers repair lost gossip by exchanging states with a random member, which may be us.
      localState: () => lastState,
      mergeRemoteState: (state) => {
        look(silencesInState(state))
        lastState = Uint8Array.from(state)
      },
    },
  })
  onNewMessage(list, (bytes) => {
    // This includes the log of notifications: an Alertmanager that misses it notifies again.
    if (bytes.length <= MAX_BYTES) spread(list, bytes)
    try {
      look(silencesIn(bytes))
    } catch (error) {
      console.warn(`A message could not be read: ${String(error)}`)
    }
  })
  return list
}

/** Gossip may miss a member. These clusters are small, so each member also gets a copy directly. */
function spread(list: Memberlist, bytes: Uint8Array): void {
  list.broadcast(bytes)
  for (const member of list.members) {
    if (!member.local) list.send(member, bytes).catch(() => undefined)
  }
}
