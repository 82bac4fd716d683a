// Loaded into an agent before all else (`node --import`): its wall clock is off by what the file named
// in CHAOS_CLOCK says, in milliseconds. SIGUSR2 has it read again.
import { readFileSync } from 'node:fs'

const RightDate = Date
let offsetMs = 0

function read() {
  offsetMs = Number(readFileSync(process.env.CHAOS_CLOCK, 'utf8'))
}

globalThis.Date = class ShiftedDate extends RightDate {
  constructor(...parts) {
    if (parts.length === 0) super(RightDate.now() + offsetMs)
    else super(...parts)
  }

  static now() {
    return RightDate.now() + offsetMs
  }
}

read()
process.on('SIGUSR2', read)
