/** Every case in which a checker sees less than the plain promise, and lets the seed pass. */
export const EXCUSES = {
  storesApart: 'in a move, both stores grant while a fault keeps their processes from meeting',
  holderPaused: 'a holder is paused beyond its lease, and aborted when it wakes',
  holderEndingInFault: 'a lease moves during a fault, while its aborted work is still ending',

  claimGivenUp: 'nobody wins a claim, and a caller gives up with a warning',
  claimOfCrashedCaller: 'nobody is seen to win a claim, but a caller that crashed may have',

  leaseLostBelowMinimum: 'a lease is lost while there may be too few processes',
  leaseLostAfterDrain: 'a leaving process aborts its work after drainTimeoutMs',
  leaseLostInFault: 'a lease is lost in a fault that it need not survive',

  slowWithTooFew: 'a decision is slow while a change leaves too few processes',
  slowInFault: 'a decision is slow in a fault for which no time is promised',
  lockHeldWhileFetching:
    'a lock stays unused while its holder, which works in long steps, fetches writes to maps',
  failoverInFaults: 'a singleton moves late because faults overlap',
  crashLoopChosen: 'a singleton returns to a crash loop, in a fault or for lack of others',
  overtakenInChange: 'a waiter is overtaken while processes start or end',
  overtakenInFault: 'a waiter is overtaken during a fault',
  overtakenOnFullLine: 'a waiter is overtaken while its request is behind bulk data on a line',

  writeLostWithCopies: 'all copies of a write to a map crash',
  writeLostWithSide: 'all processes on one side of a split end, with their writes',
  writeLostOnLeaving:
    'all holders of a map stop during a cut, and each warns that its maps are lost',
  staleReadUnderLock: 'a holder misses the last write, at a cold start or after a fault or loss',

  objectAfterTotalLoss: 'the state of an object ends with the last process',
  objectBelowMinimum: 'a call to an object fails while there are too few processes',
  objectCallInFault: 'a call to an object fails at a cold start or during a fault',
  streamMissed: 'a stream is gone after a fault, or after a time without a ready process',
  streamOfSlowProducer: 'a reader hears nothing while a process works in long steps',
  limitWhileDivided:
    'more than twice the limit passes while the processes do not all see each other',
  limitOnWakingTogether: 'takes pass at processes that wake together, unaware of each other',
  limitWhileRetransmitting:
    'adapters count alone while TCP holds up the messages between them after a suspension',
  takeOfMovingKey: 'a take waits for two owners while processes start or end',
  reserveCountedAlone: 'a process allows a take by itself while the owner does not answer',
  reserveLostInCrash: 'a limit is exceeded after a process crashed with the count',
} as const

export type Excuse = keyof typeof EXCUSES
