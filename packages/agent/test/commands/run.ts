import { MemberlistError } from '@hearsay/memberlist'
import { CommanderError } from 'commander'
import { runProgram } from '../../src/cli/program.ts'
import { CommandFailure, failureOf } from '../../src/failure.ts'
import { type FakeProcessIo, fakeProcessIo } from '../fakes/fake-process-io.ts'

export interface Ran {
  readonly exitCode: number
  readonly stdout: string
  /** What was written to stdout, as bytes. */
  readonly bytes: Buffer
  readonly stderr: string
  readonly failure: CommandFailure | undefined
}

/** Runs a command line within this process, as `main.ts` does. */
export async function run(
  words: readonly string[],
  io: FakeProcessIo = fakeProcessIo(),
): Promise<Ran> {
  const { stdout, stderr } = io
  const ran = (exitCode: number, failure?: CommandFailure): Ran => ({
    exitCode,
    stdout: stdout.text,
    bytes: stdout.bytes,
    stderr: stderr.text,
    failure,
  })
  try {
    return ran(await runProgram(words, io))
  } catch (error) {
    if (error instanceof CommanderError) return ran(error.exitCode === 0 ? 0 : 2)
    // Told like any other failure, as `main` does it.
    if (!(error instanceof CommandFailure || error instanceof MemberlistError)) throw error
    const failure = failureOf(error)
    return ran(failure.exitCode, failure)
  }
}
