import type { TopicMeasure } from '../run.ts'

/** What one process published and heard. Times are those of the world. */
export class TopicRecord {
  readonly name: string
  readonly subscribedAt: number
  /** When it published each of its messages. They are numbered from 1. */
  readonly publishedAt: number[] = []
  /** The last message that it got from each process. */
  readonly last = new Map<TopicRecord, { readonly number: number; readonly at: number }>()
  /** When it was last told of a gap, by the publisher's name. */
  readonly gapAt = new Map<string, number>()
  /** When its monotonic clock last jumped. */
  jumpedAt = Number.NEGATIVE_INFINITY
  /** All processes share it. */
  private readonly measure: TopicMeasure

  constructor(name: string, subscribedAt: number, measure: TopicMeasure) {
    this.name = name
    this.subscribedAt = subscribedAt
    this.measure = measure
  }

  heard(at: number, from: TopicRecord, number: number): void {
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
