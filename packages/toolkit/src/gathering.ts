import { LONGEST_TIMEOUT_MS } from '@hearsay/memberlist/internal'
import { checkOptionsOf } from './common/checks.ts'
import { HearsayError } from './common/errors.ts'
import type { Roster } from './roster.ts'

export interface ReadyOptions {
  /** How many processes, this one included. */
  readonly members: number
  /** Default 30,000. */
  readonly timeoutMs?: number
}

/** Waits until so many processes have joined. */
export class Gathering {
  private readonly roster: Pick<Roster, 'joined' | 'on'>
  /** What ends the calls that wait. */
  private readonly waiting = new Set<() => void>()

  constructor(roster: Pick<Roster, 'joined' | 'on'>) {
    this.roster = roster
  }

  /** @throws HearsayError ERR_TIMEOUT, ERR_CLOSED, ERR_CONFIG */
  async ready(wanted: ReadyOptions): Promise<void> {
    const { roster, waiting } = this
    const { members, timeoutMs = 30_000 } = { ...wanted }
    checkOptionsOf('ready', { ...wanted }, 'members', 'timeoutMs')
    if (!(members > 0)) {
      throw new HearsayError('ERR_CONFIG', `Say how many: ready({ members: 3 }), not ${members}`)
    }
    if (roster.joined >= members) return
    await new Promise<void>((resolve, reject) => {
      const end = (code?: 'ERR_TIMEOUT' | 'ERR_CLOSED', why = ''): void => {
        stop()
        clearTimeout(timer)
        waiting.delete(left)
        if (code === undefined) resolve()
        else {
          const text = `${roster.joined} of ${members} processes have joined. ${why}`
          reject(new HearsayError(code, text))
        }
      }
      const left = (): void => {
        end('ERR_CLOSED', 'This process has left the cluster.')
      }
      const late = `That is after ${timeoutMs} ms. It goes on looking for the others.`
      const timer = setTimeout(end, Math.min(timeoutMs, LONGEST_TIMEOUT_MS), 'ERR_TIMEOUT', late)
      const stop = roster.on('change', () => {
        if (roster.joined >= members) end()
      })
      waiting.add(left)
    })
  }

  /** This process leaves. */
  end(): void {
    for (const left of this.waiting) left()
  }
}
