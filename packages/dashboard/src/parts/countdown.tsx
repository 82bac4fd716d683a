import type { Suspicion } from '../api/types.ts'
import { t } from '../i18n/index.ts'
import { formatCountdown } from '../logic/format.ts'
import { clockAhead, nowTenths } from '../state/clock.ts'
import { heardAt, isLive } from '../state/connection.ts'

function remainingMs(suspicion: Suspicion, now: number): number {
  const at = suspicion.deadlineAt ?? Date.parse(suspicion.deadline) - clockAhead.value
  return Math.max(0, at - now)
}

/** Shows how long a suspect member has left to answer before it is declared failed. */
export function Countdown({ suspicion }: { readonly suspicion: Suspicion }) {
  // While the agent does not answer, the countdown stands still.
  const left = remainingMs(suspicion, isLive.value ? nowTenths.value : heardAt.value)
  return (
    <span class="countdown" role="timer" aria-live="off">
      {t('remaining', { time: formatCountdown(left) })}
    </span>
  )
}
