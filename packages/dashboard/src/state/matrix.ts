import { computed, signal } from '@preact/signals'
import type { Changes, View } from '../api/types.ts'
import { Past } from '../logic/past.ts'
import { clockAhead } from './clock.ts'
import { localMember } from './members.ts'
import { client } from './session.ts'

/** Who sees whom. Undefined until the first read. */
export const matrix = signal<View | undefined>(undefined)
/** The findings that may be intended or may pass. They are shown after the verdicts. */
export const notices = computed(() => matrix.value?.notices ?? [])
/** When it was read, by the agent's clock. */
export const matrixAt = signal(0)
const changes = signal<Changes | undefined>(undefined)

/** The observer whose view the board shows. Undefined: the majority's. */
const chosenEyes = signal<string | undefined>(undefined)
/** An observer that fell silent has no view. */
export const eyes = computed(() => {
  const name = chosenEyes.value
  return name !== undefined && matrix.value?.sees[name] !== undefined ? name : undefined
})
export function seeThrough(name: string | undefined): void {
  chosenEyes.value = name
}

export const past = computed(() =>
  matrix.value === undefined
    ? undefined
    : new Past(
        matrix.value,
        changes.value ?? { startedAt: '', changes: [] },
        matrixAt.value,
        eyes.value,
      ),
)
/** When the agent started to record changes. */
export const startedAt = computed(() => Date.parse(changes.value?.startedAt ?? '') || 0)

/** Whether our agent is probably the one that is cut off. */
export const isCutOff = computed(() => {
  const name = localMember.value?.name
  const verdicts = matrix.value?.verdicts ?? []
  return verdicts.some(({ code, members }) => code === 'cut-off' && members[0] === name)
})

/** The current view without its times. If it differs, there are new changes to read. */
let known = ''
let readAt = 0
/** A suspicion may come and go between two reads. */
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
