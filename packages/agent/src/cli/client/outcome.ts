// A request that fails before its connection is open has not been sent. After that moment, the agent
// may carry it out even though no answer arrives.
import type { ClientRequest } from 'node:http'
import { CommandFailure, type ExitCode, exitCodes } from '../../failure.ts'

const mayTakeEffect = 'The outcome is unknown: the request may have taken effect, or may still.'
const checkFirst = 'If a repeat could do harm, check the outcome first.'

/** The error codes with which an agent says that it does not know the outcome itself. */
export const undecidedCodes: readonly string[] = ['ERR_INTERNAL', 'ERR_MEMBER_GONE', 'ERR_TIMEOUT']

/** The failure of a request that changes something, and that may take effect all the same. */
export class UnknownOutcome extends CommandFailure {
  constructor(
    cause: string,
    hint?: string,
    code = 'ERR_OUTCOME_UNKNOWN',
    exitCode: ExitCode = exitCodes.unreachable,
  ) {
    super(exitCode, code, `${cause} ${mayTakeEffect}`, hint ? `${checkFirst} ${hint}` : checkFirst)
  }
}

/** A signal has ended the wait for the answer to a change. The signal decides the exit code. */
export class AbandonedChange extends Error {
  constructor() {
    super(`The wait for the agent's answer was aborted. ${mayTakeEffect}`)
  }
}

/** Calls `opened` when the request's connection is open. With TLS, that is after the handshake. */
export function onConnection(outgoing: ClientRequest, opened: () => void): void {
  outgoing.once('socket', (socket) => {
    if (outgoing.reusedSocket) opened()
    else socket.once('encrypted' in socket ? 'secureConnect' : 'connect', opened)
  })
}

/** The failure of a request whose connection was open, but whose answer did not arrive in full. */
export function unanswered(origin: string, why: string, isChange: boolean): CommandFailure {
  const text = `The request was sent to ${origin}, but failed: ${why}.`
  const hint = 'If the agent there hangs or has stopped, name another with --http.'
  return isChange
    ? new UnknownOutcome(text, hint)
    : new CommandFailure(exitCodes.unreachable, 'ERR_UNREACHABLE', text, hint)
}
