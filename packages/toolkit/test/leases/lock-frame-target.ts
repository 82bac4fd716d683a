import { Buffer } from 'node:buffer'
import { isDeepStrictEqual } from 'node:util'
import { decodeLockFrame, encodeLockFrame } from '../../src/leases/peers/lock-frames.ts'
import { isMessage } from '../../src/leases/peers/machine/validate.ts'

export const ends = { sender: 'a#0123456789abcdef', recipient: 'b#fedcba9876543210' }

const lease = { name: 'hearsay:lock:é', owner: ends.sender, ticket: 300 }
const term = { stamp: 1_234.5, leaseMs: 10_000 }
const chain = { epoch: 7, client: 'c#0000000000000000', quorum: 2, voters: [0], route: [2, 1] }
const messages = [
  { type: 'acquire', ...lease, ...term, waitedMs: -1, floor: 0, isRetry: true },
  { type: 'grant', ...lease, ...term, owner: ends.recipient, token: 1.8e15, chain },
  { type: 'release', ...lease },
  { type: 'forget', epoch: 7, leases: [['a', 1, 1.8e15]] },
]

/** For the fuzzer: what the decoder accepts is valid, and survives being passed on. */
export const lockFrameTarget = {
  samples: [...messages.map((each) => [each]), messages].map((all) =>
    Buffer.from(encodeLockFrame(all, ends)),
  ),
  check(damaged) {
    const decoded = decodeLockFrame(damaged, ends)
    if (decoded === undefined) return
    if (!decoded.every(isMessage)) throw new Error('a message is not valid')
    const again = decodeLockFrame(encodeLockFrame(decoded, ends), ends)
    if (!isDeepStrictEqual(again, decoded)) throw new Error('a message has changed')
  },
}
