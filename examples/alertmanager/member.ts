// A member of an Alertmanager cluster that receives silences and can create them.
import { randomUUID } from 'node:crypto'
import { Memberlist } from '@hearsay/memberlist'
import { openTlsTransport, type TlsOptions } from '@hearsay/memberlist/transport'
import { joinAsGuest, onNewMessage } from '../guest.ts'
import { MAX_BYTES, newSilence, type Silence, silencesIn, silencesInState } from './silence.ts'

export class SilenceWatcher {
  private readonly list: Memberlist
  private readonly timer: NodeJS.Timeout

  /** @param found is called for each existing or new silence, and again when it changes or expires */
  static async join(
    peer: string,
    found: (silence: Silence, isExpired: boolean) => void,
    {
      bind,
      tls,
    }: { readonly bind?: string | undefined; readonly tls?: TlsOptions | undefined } = {},
  ): Promise<SilenceWatcher> {
    const versions = new Map<string, number>()
    const active = new Map<string, Silence>()
    const report = (silence: Silence): void => {
      const isExpired = hasEnded(silence)
      if (isExpired) active.delete(silence.id)
      else active.set(silence.id, silence)
      found(silence, isExpired)
    }
    const look = (silences: readonly Silence[]): void => {
      for (const silence of silences) {
        // Gossip delivers each version several times, and in any order.
        if (silence.updatedAt <= (versions.get(silence.id) ?? 0)) continue
        versions.set(silence.id, silence.updatedAt)
        report(silence)
      }
    }
    const list = await joinAsGuest(peer, bind, (host) => open(host, tls, look))
    // Alertmanager sends no message when a silence reaches its end time.
    const timer = setInterval(() => [...active.values()].filter(hasEnded).forEach(report), 1_000)
    return new SilenceWatcher(list, timer)
  }

  private constructor(list: Memberlist, timer: NodeJS.Timeout) {
    this.timer = timer
    this.list = list
  }

  /** Mutes all alerts with this label, at all Alertmanagers. */
  silence(label: string, forMs: number, comment: string): void {
    spread(this.list, newSilence(label, forMs, comment))
  }

  /** Sends the queued broadcasts, and leaves the cluster. */
  async leave(): Promise<void> {
    clearInterval(this.timer)
    await this.list.close()
  }
}

/** A silence that a user has expired counts as ended at once, even if our clock is behind. */
function hasEnded({ endsAt, updatedAt }: Silence): boolean {
  return endsAt.getTime() <= Math.max(Date.now(), updatedAt)
}

async function open(
  host: string,
  tls: TlsOptions | undefined,
  look: (silences: readonly Silence[]) => void,
): Promise<Memberlist> {
  const bind = { host, port: 0 }
  let lastState: Uint8Array = new Uint8Array()
  const list = await Memberlist.create({
    // Each Alertmanager delays its notifications by its position in the sorted member names. A
    // member whose name sorts first would delay every notification by 15 s.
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
