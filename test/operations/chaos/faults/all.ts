import { clock } from './clock.ts'
import { copies, rollback, wipe } from './disk.ts'
import type { Fault } from './fault.ts'
import { flood } from './flood.ts'
import { full } from './full.ts'
import { kill, move } from './kill.ts'
import { liar } from './liar.ts'
import { loss } from './loss.ts'
import { bridge, oneWay, partition } from './partition.ts'
import { pause } from './pause.ts'
import { rolling } from './rolling.ts'

export const faults = {
  partition,
  'one-way': oneWay,
  bridge,
  loss,
  kill,
  move,
  pause,
  rolling,
  wipe,
  rollback,
  copies,
  full,
  clock,
  flood,
  liar,
} satisfies Record<string, Fault> as Record<FaultName, Fault>

export type FaultName =
  | 'partition'
  | 'one-way'
  | 'bridge'
  | 'loss'
  | 'kill'
  | 'move'
  | 'pause'
  | 'rolling'
  | 'wipe'
  | 'rollback'
  | 'copies'
  | 'full'
  | 'clock'
  | 'flood'
  | 'liar'

export const faultNames = Object.keys(faults) as FaultName[]
