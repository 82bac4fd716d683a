import type { Chart } from '../../packages/simulator/src/report/chart/chart.ts'

/** A published result, and what we measure here. */
export interface Experiment {
  readonly name: string
  readonly title: string
  /** The published result, its source, and our target. */
  readonly published: string
  /** Our assumptions where the paper says nothing, and known differences. */
  readonly assumptions: readonly string[]
  /** Roughly how many seconds of processor time the short and the long form take. */
  run(context: Context): Promise<Evidence>
}

/**
 * `short`: a few minutes, for CI. `moderate`: enough runs for a sound figure in each row. `full`:
 * as published, which takes hours.
 */
export type Form = 'short' | 'moderate' | 'full'

export interface Context {
  /** How many runs to make. Required claims must hold in every form. */
  readonly form: Form
  /**
   * Measures in parallel, in the threads of the pool. The outcomes are in the order of the tasks.
   */
  measure<Outcome>(tasks: readonly MeasureTask[]): Promise<Outcome[]>
}

/** `kind` is a key of `measurements`. The rest is its arguments, as plain data. */
export interface MeasureTask {
  readonly kind: string
  readonly [argument: string]: unknown
}

/** The result: a table, plots, and which claims hold. */
export interface Evidence {
  readonly headings: readonly string[]
  readonly rows: readonly (readonly string[])[]
  readonly charts: readonly { readonly name: string; readonly chart: Chart }[]
  readonly claims: readonly Claim[]
  readonly size: string
  /** Remarks on the result. */
  readonly remarks: readonly string[]
}

export interface Claim {
  readonly text: string
  readonly holds: boolean
  /** Whether CI fails if it does not hold. A missed target is only reported. */
  readonly isRequired: boolean
}
