import type { Marker, TransactionRef } from '../../../src/services/log/port/transaction.ts'

export interface ModelRecord {
  readonly offset: number
  readonly key: string
  readonly timestampMs: number
  readonly transaction: TransactionRef | undefined
  state: 'open' | 'committed' | 'aborted'
}

/** A partition as a plain list, in which each record knows its own fate. */
export class ModelPartition {
  readonly records: ModelRecord[] = []
  logEnd = 0
  logStart = 0
  readonly #endedSerials = new Map<number, number>()

  get stableOffset(): number {
    return this.records.find(({ state }) => state === 'open')?.offset ?? this.logEnd
  }

  /** What a reader gets. */
  shown(isUncommitted = false): ModelRecord[] {
    const { logStart, stableOffset } = this
    return this.records.filter(
      ({ offset, state }) =>
        offset >= logStart && (isUncommitted || (offset < stableOffset && state === 'committed')),
    )
  }

  /** Returns the first offset, or undefined if the transaction has ended. */
  write(
    records: readonly Pick<ModelRecord, 'key' | 'timestampMs'>[],
    transaction?: TransactionRef,
  ): number | undefined {
    if (transaction !== undefined) {
      const isOvertaken = this.#open(transaction).some(
        (record) => record.transaction!.serial > transaction.serial,
      )
      if (this.#hasEnded(transaction) || isOvertaken) return undefined
      this.#abortEarlier(transaction)
    }
    const state = transaction === undefined ? 'committed' : 'open'
    for (const record of records) this.records.push({ ...record, offset: this.logEnd++, transaction, state })
    return this.logEnd - records.length
  }

  mark(marker: Marker): void {
    if (this.#hasEnded(marker)) return
    this.#endedSerials.set(marker.producerId, marker.serial)
    this.#abortEarlier(marker)
    for (const record of this.#open(marker))
      if (record.transaction!.serial === marker.serial)
        record.state = marker.isCommit ? 'committed' : 'aborted'
    if (marker.takesOffset) this.logEnd++
  }

  #hasEnded({ producerId, serial }: TransactionRef): boolean {
    return serial <= (this.#endedSerials.get(producerId) ?? 0)
  }

  #open({ producerId }: TransactionRef): ModelRecord[] {
    return this.records.filter(
      ({ state, transaction }) => state === 'open' && transaction!.producerId === producerId,
    )
  }

  #abortEarlier(later: TransactionRef): void {
    for (const record of this.#open(later))
      if (record.transaction!.serial < later.serial) record.state = 'aborted'
  }
}
