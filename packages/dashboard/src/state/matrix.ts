import { computed, signal } from '@preact/signals'
import type { Changes, View } from '../api/types.ts'
import { Past } from '../logic/past.ts'
import { clockAhead } from './clock.ts'
import { localMember } from './members.ts'
import { client } from './session.ts'

/**
 * How each member sees every other member, and the agent's diagnosis. Undefined until the first
 * read.
 */
export const matrix = signal<View | undefined>(undefined)
/**
 * The agent's minor findings (notices), about conditions that may be intentional or temporary. The
 * page shows them after the serious findings (verdicts).
 */
export const notices = computed(() => matrix.value?.notices ?? [])
/** When `matrix` was read, by the agent's clock. */
export const matrixAt = signal(0)
const changes = signal<Changes | undefined>(undefined)

/**
 * The member that the user has chosen as observer. The member state chart then shows the states as
 * that member saw them. If no observer is chosen, the chart combines the views of all reporting
 * members.
 */
const chosenObserver = signal<string | undefined>(undefined)
/**
 * The name of the observer that the user has chosen. Undefined if there is no choice, or if that
 * member no longer reports its view.
 */
export const activeObserver = computed(() => {
  const name = chosenObserver.value
  return name !== undefined && matrix.value?.sees[name] !== undefined ? name : undefined
})
export function chooseObserver(name: string | undefined): void {
  chosenObserver.value = name
}

export const past = computed(() =>
  matrix.value === undefined
    ? undefined
    : new Past(
        matrix.value,
        changes.value ?? { startedAt: '', changes: [] },
        matrixAt.value,
        activeObserver.value,
      ),
)
/** When the agent started to record the members' state changes. */
export const startedAt = computed(() => Date.parse(changes.value?.startedAt ?? '') || 0)

/** Whether the agent that serves this page is probably cut off from the other members. */
export const isCutOff = computed(() => {
  const name = localMember.value?.name
  const verdicts = matrix.value?.verdicts ?? []
  return verdicts.some(({ code, members }) => code === 'cut-off' && members[0] === name)
})

/**
 * The member states from the last poll as JSON, without their durations. If a poll returns
 * different states, we fetch the history of state changes again.
 */
let known = ''
let readAt = 0
/**
 * The history of state changes is fetched again after this time even if the states look the same,
 * because a suspicion may begin and end between two polls.
 */
const changesAgainMs = 15_000

export async function pollMatrix(signal: AbortSignal): Promise<void> {
  const options = { signal, timeoutMs: 8_000 }
  const next = await client.json<View>('v1/view', options)
  const states = JSON.stringify(next.sees, (key, value: unknown) =>
    key.endsWith('Ms') ? 0 : value,
  )
  if (states !== known || Date.now() - readAt > changesAgainMs) {
    changes.value = await client.json<Changes>('v1/changes', options)
    readAt = Date.now()
  }
  known = states
  matrixAt.value = Date.now() + clockAhead.value
  matrix.value = next
}
