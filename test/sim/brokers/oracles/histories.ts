import type { CommittedBatch } from '../../../../src/services/log/port/record.ts'
import type { TopicId } from '../../../../src/base/ids.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import { HistoryChecker } from '../../../support/history/check-history.ts'
import type { AnomalyName } from '../../../support/history/findings.ts'
import type { ProduceOperation, SeenRecord } from '../../../support/history/operation.ts'
import type { Judge } from '../../harness/judge.ts'

/** Anomalies that are ignored for a topic that may have been deleted, because it cannot be read at the end. */
const UNSEEN: ReadonlySet<AnomalyName> = new Set(['lost-write', 'unseen', 'offset-gap'])

/** Records the responses to producers and consumers, by topic. The checker in test/support/history verifies them at the end. */
export class Histories {
  readonly #checkers = new Map<TopicId, HistoryChecker>()
  /** The highest end offset that any client has seen, by topic and partition. */
  readonly #watermarks = new Map<string, number>()
  producedCount = 0

  produced(topic: Topic, operation: ProduceOperation): void {
    if (operation.outcome === 'ok') this.producedCount += operation.records.length
    for (const { partition, offset } of operation.records)
      if (partition !== undefined && offset !== undefined) this.reported(topic, partition, offset + 1)
    this.#of(topic.id).add(operation)
  }

  /** Records a reader's start offset for each partition. */
  reads(topic: Topic, reader: string, next: Readonly<Record<number, number>>): void {
    this.#of(topic.id).add({ type: 'seek', reader, next })
  }

  saw(topic: Topic, reader: string, records: readonly SeenRecord[]): void {
    if (records.length > 0) this.#of(topic.id).add({ type: 'poll', reader, records })
  }

  reported(topic: Topic, partition: number, highWatermark: number): void {
    const place = `${topic.id} ${partition}`
    this.#watermarks.set(place, Math.max(this.#watermarks.get(place) ?? 0, highWatermark))
  }

  /** The highest end offset that any client has seen. */
  knownEnd(topic: Topic, partition: number): number {
    return this.#watermarks.get(`${topic.id} ${partition}`) ?? 0
  }

  /** Records that the reader has reached the end of each partition in the healed cluster. */
  ends(topic: Topic, reader: string, ends: readonly number[], judge: Judge): void {
    const partitions = ends.map((_, partition) => partition)
    this.#of(topic.id).add({ type: 'end', reader, partitions })
    for (const [partition, end] of ends.entries()) {
      const reported = this.knownEnd(topic, partition)
      judge.demand(
        reported <= end,
        'watermark',
        () =>
          `the high watermark ${reported} of ${topic.name}/${partition} was reported; there are ${end} records`,
      )
    }
  }

  /** Records below the offset may be missing. */
  trimmed(topic: TopicId, partition: number, below: number): void {
    this.#of(topic).add({ type: 'trim', partition, below })
  }

  finish(judge: Judge, isKept: (topic: TopicId) => boolean): void {
    for (const [topic, checker] of this.#checkers) {
      const { anomalies } = checker.finish()
      for (const [name, { examples }] of anomalies) {
        if (UNSEEN.has(name) && !isKept(topic)) continue
        judge.demand(false, 'history', () => `topic ${topic}: ${name}: ${examples.join(' ')}`)
      }
    }
  }

  #of(topic: TopicId): HistoryChecker {
    let checker = this.#checkers.get(topic)
    if (checker === undefined) this.#checkers.set(topic, (checker = new HistoryChecker()))
    return checker
  }
}

/** Converts the records from an offset on into history entries, without the padding of their values. */
export function seenRecords(
  partition: number,
  batches: readonly CommittedBatch[],
  from: number,
): readonly SeenRecord[] {
  const seen: SeenRecord[] = []
  for (const batch of batches)
    for (const { offset, value } of batch.records)
      if (offset >= from) {
        const text = Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('latin1')
        seen.push([partition, offset, text.slice(0, text.indexOf(' '))])
      }
  return seen
}
