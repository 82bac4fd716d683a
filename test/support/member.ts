import type { Cluster } from 'hearsay'
import { Program, type ProgramOptions } from './program.ts'

export interface MemberOptions extends Omit<ProgramOptions, 'args'> {
  /** For `joinCluster`, as far as JSON can carry them. */
  readonly options?: object
  /** The built checkout of another release, whose toolkit it runs. */
  readonly checkout?: string
}

/** A process that has joined a cluster. Its events are `{ type: 'join' | 'leave' | 'fail', name }`. */
export class Member extends Program {
  constructor({ options = {}, checkout, ...rest }: MemberOptions = {}) {
    const file = new URL('programs/member.mjs', import.meta.url)
    super(file, { ...rest, args: [JSON.stringify({ options, checkout })] })
  }

  /** Runs a function in that process. It is sent as text, so it sees only its arguments. */
  run<Args extends unknown[], Result>(
    work: (cluster: Cluster, ...args: Args) => Result,
    ...args: Args
  ): Promise<Awaited<Result>> {
    return this.call('run', String(work), args) as Promise<Awaited<Result>>
  }
}

export function startMember(options?: MemberOptions): Promise<Member> {
  return new Member(options).loaded()
}
