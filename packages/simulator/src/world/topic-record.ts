import type { TopicMeasure } from '../run.ts'

/**
 * The messages that one process has published and received. Times are in the simulation's virtual
 * time.
 */
export class TopicRecord {
  readonly name: string
  readonly subscribedAt: number
  /** When the process published each of its messages. The messages are numbered from 1. */
  readonly publishedAt: number[] = []
  /** The last message that this process received from each publisher. */
  readonly last = new Map<TopicRecord, { readonly number: number; readonly at: number }>()
  /** When a gap was last reported to this process, by the publisher's name. */
  readonly gapAt = new Map<string, number>()
  /** When the monotonic clock of this process last jumped. */
  jumpedAt = Number.NEGATIVE_INFINITY
  /** The delivery statistics, which all processes share. */
  private readonly measure: TopicMeasure

  constructor(name: string, subscribedAt: number, measure: TopicMeasure) {
    this.name = name
    this.subscribedAt = subscribedAt
    this.measure = measure
  }

  received(at: number, from: TopicRecord, number: number): void {
    const { measure } = this
    const tookMs = at - from.publishedAt[number - 1]
    this.last.set(from, { number, at })
    measure.delivered++
    measure.totalMs += tookMs
    measure.slowestMs = Math.max(measure.slowestMs, tookMs)
  }

  missed(at: number, from: string): void {
    this.gapAt.set(from, at)
    this.measure.gaps++
  }
}
