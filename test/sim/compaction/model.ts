import type { ReadResult } from '../../../src/services/log/port/log.ts'
import type { Judge } from '../harness/judge.ts'

/** One record. Its id is stored as its timestamp, because a tombstone has no value. */
export interface Written {
  readonly id: number
  readonly key: string
  /** Undefined for a tombstone. */
  readonly value: string | undefined
  offset?: number
}

interface Seen {
  readonly from: number
  readonly nextOffset: number
  readonly records: ReadonlyMap<number, { readonly id: number; readonly text: string }>
  /** What had been asked for when the read ended. */
  readonly writtenCount: number
  readonly erasedBelow: ReadonlyMap<string, number>
}

/** All that clients wrote to one partition, and all that they read. */
export class Model {
  readonly written: Written[] = []
  /** For each key, the offset below which an erasure was asked for. */
  readonly erasedBelow = new Map<string, number>()
  trimmedBelow = 0
  readonly #seen: Seen[] = []
  readonly #isCompacted: boolean
  readonly #judge: Judge

  constructor(isCompacted: boolean, judge: Judge) {
    this.#isCompacted = isCompacted
    this.#judge = judge
  }

  get knownEnd(): number {
    return Math.max(-1, ...this.written.map(({ offset }) => offset ?? -1)) + 1
  }

  saw(from: number, { batches, nextOffset }: ReadResult): void {
    const stored = batches.flatMap((batch) => batch.records).filter(({ offset }) => offset >= from)
    const isInOrder = stored.every(({ offset }, index) => offset < (stored[index + 1]?.offset ?? nextOffset))
    this.#judge.demand(isInOrder, 'compaction', () => `the read from ${from} is out of order`)
    const records = new Map(
      stored.map(({ offset, timestampMs, key, form, value }) => {
        const text = textOf(String(key), form === 'tombstone' ? undefined : Buffer.from(value).toString())
        return [offset, { id: timestampMs, text }]
      }),
    )
    this.#seen.push({
      from,
      nextOffset,
      records,
      writtenCount: this.written.length,
      erasedBelow: new Map(this.erasedBelow),
    })
  }

  /** Call this when every write has its offset. */
  checkReads(): void {
    for (const seen of this.#seen) {
      for (const [offset, { id, text }] of seen.records) {
        const written = this.written[id]
        const isSame = written?.offset === offset && textOf(written.key, written.value) === text
        this.#judge.demand(isSame, 'compaction', () => `record ${id} was read at offset ${offset}`)
      }
      for (const record of this.written) {
        const offset = record.offset!
        if (offset < seen.from || offset >= seen.nextOffset || seen.records.has(offset)) continue
        const mayBeGone = this.#isRemoved(record, this.written.slice(0, seen.writtenCount), seen.erasedBelow)
        this.#judge.demand(
          mayBeGone,
          'compaction',
          () => `a read skipped offset ${offset}, the latest of key ${record.key}`,
        )
      }
    }
  }

  /** The offsets that are left when all rounds have run. */
  survivors(logStart: number): number[] {
    const left = this.written.filter((record) => !this.#isRemoved(record, this.written, this.erasedBelow))
    return left
      .map(({ offset }) => offset!)
      .filter((offset) => offset >= logStart)
      .sort((one, other) => one - other)
  }

  #isRemoved(
    { key, value, offset }: Written,
    all: readonly Written[],
    erasedBelow: ReadonlyMap<string, number>,
  ): boolean {
    if (offset! < (erasedBelow.get(key) ?? 0)) return true
    return (
      this.#isCompacted &&
      (value === undefined || all.some((other) => other.key === key && other.offset! > offset!))
    )
  }
}

function textOf(key: string, value: string | undefined): string {
  return `${key} ${value?.length} ${value?.slice(0, 20)}`
}
