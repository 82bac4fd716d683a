import { drawOne, type Fault } from './fault.ts'

/** A process stands still, and does not know it. */
export const pause: Fault = {
  draw: drawOne,
  async strike({ member }, { who: [name = ''] }, over) {
    member(name).signal('SIGSTOP')
    await over
    member(name).signal('SIGCONT')
  },
}
