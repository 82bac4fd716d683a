// A member of an Alertmanager cluster that hears of silences and can make one.
import { Memberlist } from '@hearsay/memberlist'
import { openTlsTransport, type TlsOptions } from '@hearsay/memberlist/transport'
import { newSilence, type Silence, silencesIn, silencesInState } from './silence.ts'

export class SilenceWatcher {
  private readonly list: Memberlist

  /** @param found is called for each silence, the existing ones included */
  static async join(
    peer: string,
    found: (silence: Silence) => void,
    tls?: TlsOptions,
  ): Promise<SilenceWatcher> {
    const seen = new Set<string>()
    const look = (silences: readonly Silence[]): void => {
      for (const silence of silences) {
        if (seen.has(silence.id)) continue
        seen.add(silence.id)
        found(silence)
      }
    }
    const bind = { host: '127.0.0.1', port: 0 }
    const list = await Memberlist.create({
      // Alertmanagers wait by their place in the order of all names before they notify. A member that
      // sorts before them delays every notification by 15 s.
      name: `zz-silences-${process.pid}`,
      ...(tls ? { transport: await openTlsTransport({ ...bind, tls }) } : { bind }),
      delegate: { mergeRemoteState: (state) => look(silencesInState(state)) },
    })
    list.on('message', ({ bytes }) => look(silencesIn(bytes)))
    await list.join([peer])
    return new SilenceWatcher(list)
  }

  private constructor(list: Memberlist) {
    this.list = list
  }

  /** Mutes all alerts with this label, at all Alertmanagers. */
  silence(label: string, forMs: number, comment: string): void {
    this.list.broadcast(newSilence(label, forMs, comment))
  }

  async leave(): Promise<void> {
    await this.list.leave()
    await this.list.shutdown()
  }
}
