import { ageText } from '@hearsay/input/duration'
import type { JobOverview, Overview, SingletonOverview } from 'hearsay'
import type { VerdictJson } from '../../contract/diagnosis-schemas.ts'
import { namesText } from '../../output/names-text.ts'
import { steps } from './advice.ts'
import { infoOf, type Snapshot, verdict } from './snapshot.ts'

/**
 * How long a job's failed run is reported, unless a later run replaces it. A job that was removed
 * from the application never runs again, so its last failure has to expire.
 */
const failureCountsMs = 7 * 86_400_000
/**
 * A singleton is reported as a fault after this many failed starts in a row. One or two failures
 * are tolerated, because a dependency may still be starting. The third attempt comes about 3 s
 * after the first.
 */
const minFailedStarts = 3
/**
 * The maximum number of faults that are reported for one kind of subject, such as locks. Commands
 * such as `hearsay locks` list the rest.
 */
const maxOfKind = 5

/** The reason codes of `health()` that get a verdict of their own in this file. */
export const ownReasons: ReadonlySet<string | undefined> = new Set([
  'object-stuck',
  'memory-pressure',
  'coordinator-missing',
])

/**
 * Returns the verdicts on the application's coordinator, memory, locks, singletons, objects and
 * jobs. Within a kind, they keep the overview's order.
 */
export function workVerdicts(snapshot: Snapshot): VerdictJson[] {
  const { locks = [], singletons = [], objects = [], jobs = [] } = snapshot.work ?? {}
  const kinds = [
    missingCoordinator(snapshot),
    memoryPressure(snapshot),
    locks.flatMap((lock) => heldLock(snapshot, lock)),
    singletons.flatMap((singleton) => failingSingleton(snapshot, singleton)),
    objects.map((object) => stuckObject(snapshot, object)),
    jobs.flatMap((job) => failedJob(snapshot, job)),
  ]
  return kinds.flatMap((verdicts) => verdicts.slice(0, maxOfKind))
}

function heldLock(snapshot: Snapshot, lock: Overview['locks'][number]): VerdictJson[] {
  const { name, holder, heldMs, waiting } = lock
  if (holder === undefined || waiting === 0) return []
  const about = {
    code: 'lock-held' as const,
    subject: name,
    text: `${waiting === 1 ? '1 call waits' : `${waiting} calls wait`} for the lock "${name}", which ${holder} holds.`,
    why: 'It has been held for over a minute. Its holder is alive and renews the lease, so the lock stays taken until the work returns.',
    members: [holder],
    steps: steps.lockHeld(name, infoOf(snapshot, holder)),
  }
  return [verdict(snapshot, about, { of: 1, sinceMs: heldMs })]
}

function failingSingleton(snapshot: Snapshot, singleton: SingletonOverview): VerdictJson[] {
  const { name, holder, failedStarts } = singleton
  if (holder === undefined || failedStarts < minFailedStarts) return []
  const about = {
    code: 'singleton-failing' as const,
    subject: name,
    text: `The singleton "${name}" keeps failing at ${holder}.`,
    why: `Its last ${failedStarts} starts threw an error. That process keeps the lease and tries again, so no other process takes over.`,
    members: [holder],
    steps: steps.singleton(name, infoOf(snapshot, holder)),
  }
  return [verdict(snapshot, about, { of: 1 })]
}

function stuckObject(snapshot: Snapshot, object: Overview['objects'][number]): VerdictJson {
  const { type, id, member, runningMs } = object
  const about = {
    code: 'object-stuck' as const,
    subject: `${type}/${id}`,
    text: `The object "${type}/${id}" is stuck at ${member}.`,
    why: 'A call, or its `open` or `close`, has outlasted `timeoutMs`. Calls that wait for it time out.',
    members: [member],
    steps: steps.objectStuck(type, infoOf(snapshot, member)),
  }
  return verdict(snapshot, about, { of: 1, sinceMs: runningMs })
}

function failedJob(snapshot: Snapshot, { name, runs }: JobOverview): VerdictJson[] {
  const run = runs.find(({ outcome }) => outcome !== 'running')
  if (run === undefined) return []
  const { member, outcome, scheduledAt } = run
  const ageMs = Math.max(0, snapshot.now - Date.parse(scheduledAt))
  if (outcome === 'done' || ageMs > failureCountsMs) return []
  const [code, what, why] =
    outcome === 'failed'
      ? (['job-failed', `failed at ${member}`, 'The job threw an error.'] as const)
      : outcome === 'lost'
        ? ([
            'job-lost',
            `was lost with ${member}`,
            'Its process ended or was cut off before the run did, so it may be half done.',
          ] as const)
        : ([
            'job-lost',
            'did not happen',
            'The cluster could not decide in time which process should run it.',
          ] as const)
  const about = {
    code,
    subject: name,
    text: `The last run of the job "${name}" ${what}.`,
    why: `${why} It was due ${ageText(ageMs)} ago, and is not repeated.`,
    members: [member],
    steps: steps.job(name, infoOf(snapshot, member)),
  }
  return [verdict(snapshot, about, { of: 1, sinceMs: ageMs })]
}

function missingCoordinator(snapshot: Snapshot): VerdictJson[] {
  const members = [...snapshot.reports]
    .filter(([, { health }]) => health?.reasons.some(({ code }) => code === 'coordinator-missing'))
    .map(([name]) => name)
    .sort()
  if (members.length === 0) return []
  const about = {
    code: 'coordinator-missing' as const,
    text: `${namesText(members)} ${members.length === 1 ? 'needs' : 'need'} a coordinator.`,
    why: 'The application uses claims, locks, singletons or objects, and looks for peers on other hosts. Without a coordinator, those calls fail, so its jobs do not run.',
    members,
    steps: steps.coordinator(),
  }
  return [verdict(snapshot, about, { of: 1 })]
}

function memoryPressure(snapshot: Snapshot): VerdictJson[] {
  const reported = [...snapshot.reports].flatMap(([name, { health }]) => {
    const reason = health?.reasons.find(({ code }) => code === 'memory-pressure')
    return reason === undefined ? [] : [{ name, message: reason.message }]
  })
  const [first] = reported
  if (first === undefined) return []
  const members = reported.map(({ name }) => name).sort()
  const about = {
    code: 'memory-pressure' as const,
    text: `${namesText(members)} ${members.length === 1 ? 'is' : 'are'} short of memory for hearsay.`,
    why: `${first.name}: ${first.message}`,
    members,
    steps: steps.memory(),
  }
  return [verdict(snapshot, about, { of: 1 })]
}
