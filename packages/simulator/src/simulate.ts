import { livenessBoundMs } from './bound.ts'
import { calls } from './calls.generated.ts'
import { makeCheckers } from './checkers/all.ts'
import { stayed } from './checkers/checker.ts'
import { AgreementWatch, allKnown } from './convergence.ts'
import { Director } from './faults/director.ts'
import { startAll } from './faults/lifecycle.ts'
import { endFaults, perform } from './faults/perform.ts'
import type { RunResult, SimulateOptions } from './run.ts'
import { capacityOf, checkRunnable } from './runnable.ts'
import { hasTopic, type Scenario } from './scenario.ts'
import { writeAtRandom } from './world/random-writes.ts'
import { TopicMember } from './world/topic-member.ts'
import { settingsOf, World } from './world/world.ts'
import { ActionEvent } from './world/world-event.ts'

/**
 * The intervals at which the checkers inspect the members and at which agreement is tested, in
 * virtual ms.
 */
const LOOK_EVERY_MS = 1_000
const CONVERGENCE_EVERY_MS = 100

/**
 * How long the key/value replicas may take to converge after all members know each other. In this
 * time they must compare their contents and fetch the writes that they missed.
 */
const KEY_VALUE_BOUND_MS = 20_000
/**
 * How long the links that carry a topic may take to recover. This covers the timeout of a silent
 * link, a connection attempt that hangs, and the longest wait for a retry.
 */
const TOPIC_BOUND_MS = 45_000

/**
 * Runs a scenario synchronously. The same scenario and seed always give exactly the same result.
 *
 *   settle ──▶ safety phase: steps, faults on ──▶ heal ──▶ liveness phase: all must agree ──▶ end
 *
 * @param seed a whole number from 0 to 2^53 - 1
 * @throws MemberlistError ERR_CONFIG for an incomplete scenario, or settings that are out of range
 */
export function simulate(
  scenario: Scenario,
  seed: number,
  options: SimulateOptions = {},
): RunResult {
  calls.check('simulate', arguments)
  const copy = calls.copy('simulate', scenario)
  checkRunnable('simulate', copy)
  return new Run(copy, seed, options ?? {}).run()
}

/** How long the members have to agree after the faults end (the liveness phase), in virtual ms. */
export function livenessMsOf(scenario: Scenario): number {
  const nodes = capacityOf(scenario)
  if (scenario.livenessMs !== undefined) return scenario.livenessMs
  const keyValueMs = scenario.keyValue === true ? KEY_VALUE_BOUND_MS : 0
  const topicMs = hasTopic(scenario) ? TOPIC_BOUND_MS : 0
  return livenessBoundMs(settingsOf(scenario), nodes) + Math.max(keyValueMs, topicMs)
}

/** The length of a run in virtual ms, without the settling time before the first step. */
export function lengthMsOf(scenario: Scenario): number {
  const livenessMs = livenessMsOf(scenario)
  return scenario.safetyMs + Math.max(livenessMs, scenario.endsAfterMs ?? 0)
}

/** One run of a scenario. Tests can modify its `World` before the run starts. */
export class Run {
  private readonly scenario: Scenario
  private readonly seed: number
  private readonly options: SimulateOptions
  readonly world: World
  private readonly director: Director
  private readonly endMs: number
  private readonly agreement = new AgreementWatch()
  private isStopped = false

  constructor(scenario: Scenario, seed: number, options: SimulateOptions) {
    this.scenario = scenario
    this.seed = seed
    this.options = options
    this.endMs = lengthMsOf(scenario)
    const capacity = capacityOf(scenario)
    const observe = options.observe ?? undefined
    this.world = new World({ scenario, seed, capacity, lengthMs: this.endMs, observe })
    if (hasTopic(scenario)) this.world.startTopic = (member) => new TopicMember(this.world, member)
    this.world.now = -scenario.settleMs
    this.world.checkers.push(...makeCheckers(this.world, scenario.checkers))
    this.director = new Director(this.world)
  }

  run(): RunResult {
    const { world, scenario } = this
    startAll(world)
    this.watchBootstrap()
    this.lookAgain()
    const livenessMs = livenessMsOf(scenario)
    this.advanceTo(0)
    world.isSettled = scenario.start === 'joined'
    if (scenario.keyValue === true) writeAtRandom(world, scenario.safetyMs)
    for (const step of scenario.steps) {
      const at = this.director.time(step.at)
      world.schedule(Math.max(at, world.now), new ActionEvent(() => this.step(step)))
    }
    this.advanceTo(scenario.safetyMs)
    if (livenessMs > 0 && !this.isStopped) {
      endFaults(this.director)
      this.watchConvergence(world.now)
      for (const run of this.director.afterRecovery) world.after(0.9 * livenessMs, run)
      this.advanceTo(scenario.safetyMs + livenessMs)
      this.finish()
      if (world.now < this.endMs) {
        this.advanceTo(this.endMs)
        this.finish()
      }
    }
    return this.result()
  }

  private step(step: Scenario['steps'][number]): void {
    if (!this.director.isOver) perform(this.director, step)
  }

  private advanceTo(time: number): void {
    if (this.isStopped) return
    const { world, options } = this
    const stops = options.stopAtViolation !== false
    this.isStopped = !world.runTo(
      time,
      () => !(stops && world.violations.length > 0) && !this.isStopped,
    )
    if (stops && world.violations.length > 0) this.isStopped = true
  }

  /** Runs the checkers' final checks. */
  private finish(): void {
    if (this.isStopped) return
    for (const checker of this.world.checkers) checker.finish?.()
  }

  private lookAgain(): void {
    const { world, options, endMs } = this
    world.after(LOOK_EVERY_MS, () => {
      for (const checker of world.checkers) checker.look?.()
      if (options.progress?.(world.now, endMs) === false) this.isStopped = true
      if (world.now < endMs) this.lookAgain()
    })
  }

  private watchBootstrap(): void {
    const { world, scenario } = this
    if (scenario.start !== 'bootstrap') return
    world.after(CONVERGENCE_EVERY_MS, () => {
      if (!allKnown(world)) {
        this.watchBootstrap()
        return
      }
      world.measuring.bootstrapMs = world.now + scenario.settleMs
      world.isSettled = true
    })
  }

  /** Records the time since which all members agree. A later disagreement resets that time. */
  private watchConvergence(healedAt: number): void {
    const { world, endMs } = this
    world.after(CONVERGENCE_EVERY_MS, () => {
      const agrees = this.agreement.holds(stayed(world))
      const { measuring } = world
      if (!agrees) measuring.convergenceMs = undefined
      else measuring.convergenceMs ??= world.now - healedAt
      if (world.now < endMs) this.watchConvergence(healedAt)
    })
  }

  private result(): RunResult {
    const { world, seed, endMs } = this
    const { hash, events, now, violations, faults, measuring, userMessages } = world
    return {
      seed,
      hash: hash.hex,
      events,
      virtualMs: now,
      complete: now >= endMs,
      violations,
      measures: measuring.result(userMessages),
      faults,
    }
  }
}
