import type { Findings } from './findings.ts'
import { showPlace, type ObservedLog } from './observed-log.ts'
import type { EndOperation, PollOperation, SeekOperation } from './operation.ts'

interface ReaderState {
  /** The next expected offset, by partition. */
  readonly due: Map<number, number>
  /** The expected offset in other partitions: 0 after a seek, unknown before the first seek. */
  restDue: 0 | undefined
}

/** Checks that each reader receives exactly the next expected record. */
export class ReaderOrder {
  readonly #findings: Findings
  readonly #readers = new Map<string, ReaderState>()
  readonly #ended = new Map<string, ReadonlyMap<number, number>>()
  readonly #skips: { reader: string; partition: number; from: number; to: number }[] | undefined

  /** With `hasGaps`, a reader may skip offsets. Call `checkSkips` at the end. */
  constructor(findings: Findings, hasGaps = false) {
    this.#findings = findings
    this.#skips = hasGaps ? [] : undefined
  }

  seek({ reader, next }: SeekOperation): void {
    const due = new Map(Object.entries(next).map(([partition, offset]) => [Number(partition), offset]))
    this.#readers.set(reader, { due, restDue: 0 })
  }

  poll({ reader, records }: PollOperation): void {
    const state = this.#reader(reader)
    const seenHere = new Set<number>()
    for (const [partition, offset] of records) {
      const due = state.due.get(partition) ?? state.restDue
      if (due !== undefined && offset > due && this.#skips !== undefined)
        this.#skips.push({ reader, partition, from: due, to: offset })
      else if (due !== undefined && offset !== due) {
        const isInside = seenHere.has(partition)
        const [backwards, skip] = isInside
          ? (['int-nonmonotonic-poll', 'int-poll-skip'] as const)
          : (['nonmonotonic-poll', 'poll-skip'] as const)
        this.#findings.add(
          offset < due ? backwards : skip,
          `${reader} was given ${showPlace({ partition, offset })} when ${due} was due.`,
        )
      }
      seenHere.add(partition)
      state.due.set(partition, offset + 1)
    }
  }

  end({ reader, partitions }: EndOperation): void {
    const { due } = this.#reader(reader)
    this.#ended.set(reader, new Map(partitions.map((partition) => [partition, due.get(partition) ?? 0])))
  }

  /** A gap is the same for all readers. */
  checkSkips(log: ObservedLog): void {
    for (const { reader, partition, from, to } of this.#skips ?? [])
      for (let offset = from; offset < to; offset++)
        if (log.valueAt({ partition, offset }) !== undefined)
          this.#findings.add(
            'poll-skip',
            `${reader} skipped ${showPlace({ partition, offset })}, where others saw a record.`,
          )
  }

  /** The final positions of the readers that reached the end. */
  get ended(): ReadonlyMap<string, ReadonlyMap<number, number>> {
    return this.#ended
  }

  #reader(reader: string): ReaderState {
    let found = this.#readers.get(reader)
    if (found === undefined) this.#readers.set(reader, (found = { due: new Map(), restDue: undefined }))
    return found
  }
}
