import type { Timer } from '@hearsay/memberlist/engine'

/** The sender or receiver of a packet. */
export interface PacketEndpoint {
  readonly index: number
  readonly host: string
  packet(event: PacketEvent, host: string): void
}

/** The member that has set a timer, and is called when the timer expires. */
export interface TimerOwner {
  timer(event: TimerEvent): void
}

/** A packet in transit. */
export class PacketEvent {
  readonly kind = 'packet'
  readonly id: number
  readonly from: PacketEndpoint
  readonly to: PacketEndpoint
  readonly bytes: Uint8Array

  constructor(id: number, from: PacketEndpoint, to: PacketEndpoint, bytes: Uint8Array) {
    this.id = id
    this.from = from
    this.to = to
    this.bytes = bytes
  }
}

/** A timer that an engine set. */
export class TimerEvent {
  readonly kind = 'timer'
  readonly member: TimerOwner
  readonly processNumber: number
  readonly timer: Timer
  /** When the timer expires, on the member's own clock. */
  readonly dueAt: number

  constructor(member: TimerOwner, processNumber: number, timer: Timer, dueAt: number) {
    this.member = member
    this.processNumber = processNumber
    this.timer = timer
    this.dueAt = dueAt
  }
}

/** A scheduled function, for every event that is neither a packet nor an engine's timer. */
export class ActionEvent {
  readonly kind = 'action'
  readonly run: () => void

  constructor(run: () => void) {
    this.run = run
  }
}

export type WorldEvent = PacketEvent | TimerEvent | ActionEvent
