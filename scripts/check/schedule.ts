// When each check runs. Tests in real time mostly wait, so work that needs no clock fills the gaps.
// The less a check minds waiting for a processor, the higher its niceness.

/** The names of the checks to run, by their lists in table.mjs. */
export interface Plan {
  readonly first: string[]
  readonly building: string[]
  readonly installs: string[]
  readonly onSources: string[]
  readonly onThisMachine: string[]
  readonly prompt: string[]
  readonly patient: string[]
  readonly untimed: string[]
  readonly siteBuild: string[]
  readonly alone: string[]
  readonly onSite: string[]
}

const PROMPT = 0
/** For the one queue that cannot be shared, and would otherwise end last. */
const SERIAL = 2
const PATIENT = 5
/**
 * Such a check gets a ninth of a patient one's share. With less, Vitest might give up on a worker
 * that is starting. Linux compares niceness only within a session, so no check may have its own.
 */
export const IDLE = 15

export async function schedule(
  plan: Plan,
  run: (name: string, niceness: number) => Promise<void>,
): Promise<void> {
  /** Takes names from `queue` until it is empty. Several calls may share one queue. */
  const drain = async (queue: string[], niceness: number): Promise<void> => {
    for (let name = queue.shift(); name !== undefined; name = queue.shift()) {
      await run(name, niceness)
    }
  }
  await drain(plan.first, PROMPT)
  const installs = drain(plan.installs, PATIENT)
  const onSources = installs.then(() => drain(plan.onSources, PROMPT))
  await Promise.all([drain(plan.building, PATIENT), installs])

  const siteBuild = drain(plan.siteBuild, IDLE)
  const untimed = [drain(plan.untimed, IDLE), siteBuild.then(() => drain(plan.untimed, IDLE))]
  // These tests have short time limits and keep both processors busy, so the suites wait for them.
  await onSources
  // These leave most of the processors idle, so they run while there is untimed work to fill them.
  await drain(plan.alone, PROMPT)
  const patient = (): Promise<void> => drain(plan.patient, PATIENT)
  await Promise.all([
    drain(plan.onThisMachine, SERIAL).then(patient),
    drain(plan.prompt, PROMPT).then(patient),
    patient(),
    patient(),
    patient(),
  ])
  await siteBuild
  await drain(plan.onSite, PROMPT)
  await Promise.all(untimed)
}
