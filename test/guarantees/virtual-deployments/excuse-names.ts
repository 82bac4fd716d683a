/** Every case in which a checker sees less than the plain promise, and lets the seed pass. */
export const EXCUSES = {
  countLost:
    'jobs stop until new hosts join, because acceptors died with their hosts or left unheard',
  lastResortAwaited:
    'new hosts have joined a side that lost the count, and it waits for two minutes',
  strangersOutnumbered:
    'processes that never met the cluster reach no more hosts than stay unanswered, and grant nothing',

  sideMadeByNewcomers: 'new hosts join the losing side of a split, which takes the last resort',
  splitLooksLikeCrashes: 'a cut of 5 s or more refuses connections, so that each side sees crashes',

  holdersInSplit: 'with `minimum: 1`, a long split has a holder on each side',
  holderPaused: 'a holder is paused beyond its lease, and aborted when it wakes',
  holderWakingAfterRecovery:
    'a holder blocks through a recovery of the vote, and wakes before its long lease has run out',
  holderEndingInFault: 'a lease moves during a fault, while its aborted work is still ending',
  removalUnrecorded:
    'a coordinator returns after an unrecorded removal, and a newcomer decides before it meets a voter',

  claimInSplit: 'with `minimum: 1`, a claim is won on each side of a long split',
  claimAfterRecovery: 'a claim is forgotten with a majority of the acceptors',
  claimAfterTotalLoss: 'a claim is forgotten when all processes are lost',
  claimByLoneNewcomer: 'with `minimum`, a newcomer goes on alone without the claims',
  claimLostWithCoordinator: 'the coordinator is removed, with the claims that only it knows',
  claimGivenUp: 'nobody wins a claim, and a caller gives up with a warning',
  claimOfCrashedCaller: 'nobody is seen to win a claim, but a caller that crashed may have',

  tokenInSplit: 'with `minimum`, a token is too low after a long split',
  tokenAfterRecovery: 'a token is too low after a majority of the acceptors was lost',
  tokenAfterTotalLoss: 'a token is too low after all processes were lost',
  tokenOfOtherStore: 'a token is below one of the other store, and clocks are wrong',
  tokenOfEndedHolder: 'a token stays below that of a process that has ended',

  leaseLostAtColdStart: 'a lease is lost before the processes have found each other',
  leaseLostBelowMinimum: 'a lease is lost while there may be too few processes',
  leaseLostAfterDrain: 'a leaving process aborts its work after drainTimeoutMs',
  leaseLostByBusyOneOfTwo:
    'one of two processes stops, while the other holds a long lease and works in steps of over 3 s',
  leaseLostInFault: 'a lease is lost in a fault that it need not survive',

  slowWithTooFew: 'a decision is slow while a change leaves too few processes',
  slowInFault: 'a decision is slow in a fault for which no time is promised',
  lockHeldWhileFetching:
    'a lock stays unused while its holder, which works in long steps, fetches writes to maps',
  lockSlowAfterCopy:
    'a new process waits up to 5 s for a free lock, after it has copied the maps at 64 kbit/s',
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
