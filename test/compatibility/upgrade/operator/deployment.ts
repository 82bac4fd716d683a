// Three places for a process each, and the ways in which an operator replaces the processes.
import { expect } from 'vitest'
import { type Process, root } from '../../../support/index.ts'
import { buildLastRelease } from '../release.ts'
import { Ledger, type Target } from './ledger.ts'

export type Release = 'last' | 'head'
export const SLOTS = [0, 1, 2]
export const checkouts = { head: root, last: await buildLastRelease() }

export interface Instance extends Target {
  readonly release: Release
  readonly process: Process
  ready(): Promise<void>
}

export abstract class Deployment<Own extends Instance> {
  readonly ledger = new Ledger()
  protected readonly slots = new Map<number, Own>()
  private starts = 0

  get running(): Own[] {
    return [...this.slots.values()]
  }

  at(slot: number): Own {
    const instance = this.slots.get(slot)
    if (instance === undefined) throw new Error(`No process runs in slot ${slot}.`)
    return instance
  }

  /** Starts a process, and leaves it to the caller whether that should succeed. */
  launch(slot: number, release: Release): Own {
    return this.create(slot, release, `${release}-${slot}-${++this.starts}`)
  }

  async start(slot: number, release: Release): Promise<void> {
    const instance = this.launch(slot, release)
    this.slots.set(slot, instance)
    await instance.ready()
    void this.ledger.writeAt(instance, instance.process.ended)
  }

  async startAll(release: Release): Promise<void> {
    await Promise.all(SLOTS.map((slot) => this.start(slot, release)))
    await this.check()
  }

  async stop(slot: number): Promise<void> {
    const instance = this.at(slot)
    this.slots.delete(slot)
    await stop(instance)
  }

  async kill(slot: number): Promise<void> {
    const instance = this.at(slot)
    this.slots.delete(slot)
    await instance.process.kill()
  }

  /** Replaces one process at a time, and waits until each new one is ready. */
  async roll(release: Release, slots = SLOTS): Promise<void> {
    for (const slot of slots) {
      await this.stop(slot)
      await this.start(slot, release)
      await this.check()
    }
  }

  /** Waits until the processes do new work, and have every acknowledged write. */
  async check(): Promise<void> {
    await this.ledger.untilAllWrite(this.running)
    await this.ledger.untilAllHaveTheKeys(this.running)
  }

  protected abstract create(slot: number, release: Release, id: string): Own
}

export async function stop({ id, process }: Instance): Promise<void> {
  expect(await process.stop(), `the exit code of ${id}`).toBe(0)
}
