// The faults of a round, by the names that the variable FAULTS takes.
//
// - partition, one-way and bridge cut the network, and loss drops up to 40 % of the packets.
// - kill, move and pause kill members, restart them elsewhere, or suspend them.
// - rolling restarts one member after the other, each after /readyz. The first may end by SIGKILL.
//   Every round of a small cluster has this fault.
// - wipe, rollback, copies and full empty, restore, swap or fill a disk.
// - clock shifts one clock by up to 25 hours, never during a split.
// - liar forges messages with the key, and flood sends traffic without it.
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
