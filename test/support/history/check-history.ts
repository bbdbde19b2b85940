import { invariant, unreachable } from '../../../src/base/invariant.ts'
import { Findings, type AnomalyName, type Finding } from './findings.ts'
import { ObservedLog, showPlace, type Place } from './observed-log.ts'
import type {
  Operation,
  Outcome,
  PollOperation,
  ProduceOperation,
  ProducedRecord,
  TrimOperation,
} from './operation.ts'
import { ReaderOrder } from './reader-order.ts'
import { checkRealTime, type TimedRecord } from './real-time.ts'

export interface Verdict {
  /** Empty if the history violates no guarantee. */
  readonly anomalies: ReadonlyMap<AnomalyName, Finding>
  /** Record counts by outcome. */
  readonly produced: Readonly<Record<Outcome, number>>
  /** Records of unknown outcome that turned out to be stored. */
  readonly unknownStored: number
  /** Records delivered, summed over all readers. */
  readonly seen: number
}

/** Checks a whole history at once. */
export function checkHistory(
  operations: Iterable<Operation>,
  options?: { readonly hasGaps: boolean },
): Verdict {
  const checker = new HistoryChecker(options)
  for (const operation of operations) checker.add(operation)
  return checker.finish()
}

/**
 * Consumes a history one operation at a time, and reports its anomalies at the end. Offsets give the order, so no
 * search is needed: time and memory are linear in the records, except for one sort.
 */
export class HistoryChecker {
  readonly #findings = new Findings()
  readonly #log = new ObservedLog(this.#findings)
  readonly #readers: ReaderOrder
  readonly #hasGaps: boolean
  readonly #produces: ProduceOperation[] = []
  readonly #sent = new Set<string>()
  /** The log start of each trimmed partition. */
  readonly #begins = new Map<number, number>()
  #seen = 0

  /** `hasGaps`: transactions have left offsets without a record. */
  constructor({ hasGaps } = { hasGaps: false }) {
    this.#hasGaps = hasGaps
    this.#readers = new ReaderOrder(this.#findings, hasGaps)
  }

  add(operation: Operation): void {
    switch (operation.type) {
      case 'produce':
        return this.#produce(operation)
      case 'poll':
        return this.#poll(operation)
      case 'seek':
        return this.#readers.seek(operation)
      case 'end':
        return this.#readers.end(operation)
      case 'trim':
        return this.#trim(operation)
      default:
        unreachable(operation)
    }
  }

  finish(): Verdict {
    const produced = { ok: 0, unknown: 0, failed: 0 }
    let unknownStored = 0
    for (const operation of this.#produces) {
      produced[operation.outcome] += operation.records.length
      for (const record of operation.records) this.#checkRecord(operation, record)
      if (operation.records.length > 1) this.#checkBatch(operation)
      if (operation.isTransaction === true) this.#checkTransaction(operation)
      if (operation.outcome === 'unknown')
        unknownStored += operation.records.filter(({ value }) => this.#log.placeOf(value)).length
    }
    for (const value of this.#log.values())
      if (!this.#sent.has(value)) this.#findings.add('never-written', `${value} was never sent.`)
    if (this.#hasGaps) this.#readers.checkSkips(this.#log)
    else this.#log.checkDense((partition) => this.#beginOf(partition))
    this.#checkAcknowledgedOffsets()
    this.#checkEnds()
    this.#checkProducerOrder()
    checkRealTime([...this.#timedRecords()], this.#findings)
    return { anomalies: this.#findings.byName, produced, unknownStored, seen: this.#seen }
  }

  #produce(operation: ProduceOperation): void {
    for (const { value } of operation.records) {
      invariant(!this.#sent.has(value), `The value ${value} is in the history of producers twice.`)
      this.#sent.add(value)
    }
    this.#produces.push(operation)
  }

  #poll(operation: PollOperation): void {
    this.#readers.poll(operation)
    this.#seen += operation.records.length
    for (const [partition, offset, value] of operation.records)
      this.#log.observe(operation.reader, { partition, offset }, value)
  }

  #trim({ partition, below }: TrimOperation): void {
    this.#begins.set(partition, Math.max(this.#beginOf(partition), below))
  }

  #beginOf(partition: number): number {
    return this.#begins.get(partition) ?? 0
  }

  #checkRecord({ producer, outcome }: ProduceOperation, record: ProducedRecord): void {
    const { value } = record
    const seen = this.#log.placeOf(value)
    if (outcome === 'failed' && seen !== undefined)
      this.#findings.add('G1a', `${value} of ${producer} was refused and is at ${showPlace(seen)}.`)
    if (outcome !== 'ok') return
    const receipt = placeTold(record)
    if (seen !== undefined) {
      if (receipt === undefined || this.#log.valueAt(receipt) === value) return
      this.#findings.add(
        'ack-offset-mismatch',
        `${value} is at ${showPlace(seen)}; ${producer} was receipt ${showPlace(receipt)}.`,
      )
      return
    }
    const where = receipt === undefined ? 'somewhere' : `at ${showPlace(receipt)}`
    const instead = receipt === undefined ? undefined : this.#log.valueAt(receipt)
    if (instead !== undefined)
      this.#findings.add(
        'ack-offset-mismatch',
        `${value} of ${producer} was acknowledged ${where}, where ${instead} is.`,
      )
    // A duplicate with an unknown offset may have been trimmed.
    const isTrimmed = (receipt?.offset ?? 0) < this.#beginOf(record.partition ?? 0)
    if (isTrimmed && instead === undefined) return
    const isPassed = receipt !== undefined && this.#log.endOf(receipt.partition) > receipt.offset
    if (isPassed || this.#readers.ended.size > 0)
      this.#findings.add('lost-write', `${value} of ${producer}, acknowledged ${where}, is nowhere.`)
    else this.#findings.add('unseen', `${value} of ${producer}, acknowledged ${where}, was never read.`)
  }

  /** The records of one batch for one partition must be stored contiguously or not at all. */
  #checkBatch({ producer, records }: ProduceOperation): void {
    const last = new Map<number, number>()
    const stored = new Map<number, { readonly there: string[]; readonly missing: string[] }>()
    for (const record of records) {
      const place = this.#placeOf(record)
      const partition = place?.partition ?? record.partition
      if (partition === undefined) continue
      const part = stored.get(partition) ?? { there: [], missing: [] }
      stored.set(partition, part)
      if (place === undefined) {
        part.missing.push(record.value)
        continue
      }
      part.there.push(record.value)
      const before = last.get(partition)
      if (before !== undefined && place.offset !== before + 1)
        this.#findings.add(
          'int-send-skip',
          `${record.value} of ${producer} is at ${showPlace(place)}, the record before it in its batch at ${before}.`,
        )
      last.set(partition, place.offset)
    }
    for (const [partition, { there, missing }] of stored)
      if (there.length > 0 && missing.length > 0)
        this.#findings.add(
          'torn-batch',
          `Of a batch of ${producer}, ${there[0]} is in partition ${partition} and ${missing[0]} is not.`,
        )
  }

  #checkTransaction({ producer, records }: ProduceOperation): void {
    const there = records.find(({ value }) => this.#log.placeOf(value) !== undefined)
    const missing = records.find(({ value }) => this.#log.placeOf(value) === undefined)
    if (there !== undefined && missing !== undefined)
      this.#findings.add(
        'torn-batch',
        `Of a transaction of ${producer}, ${there.value} was read and ${missing.value} was not.`,
      )
  }

  /** Two receipts never name the same offset, even if no reader saw it. */
  #checkAcknowledgedOffsets(): void {
    const acknowledged = new Map<string, string>()
    for (const operation of this.#produces) {
      if (operation.outcome !== 'ok') continue
      for (const record of operation.records) {
        const receipt = placeTold(record)
        if (receipt === undefined) continue
        const key = showPlace(receipt)
        const other = acknowledged.get(key)
        if (other === undefined) acknowledged.set(key, record.value)
        else
          this.#findings.add(
            'inconsistent-offsets',
            `${other} and ${record.value} were both acknowledged at ${key}.`,
          )
      }
    }
  }

  /** Once the faults end, every reader reaches the last acknowledged record. */
  #checkEnds(): void {
    const ends = new Map<number, number>()
    for (const operation of this.#produces) {
      if (operation.outcome !== 'ok') continue
      for (const record of operation.records) {
        const place = this.#placeOf(record)
        if (place !== undefined)
          ends.set(place.partition, Math.max(ends.get(place.partition) ?? 0, place.offset + 1))
      }
    }
    for (const [reader, positions] of this.#readers.ended)
      for (const [partition, position] of positions) {
        const end = ends.get(partition) ?? 0
        if (position < end)
          this.#findings.add(
            'unseen',
            `${reader} stopped before ${showPlace({ partition, offset: position })}, but ${end} records were acknowledged.`,
          )
      }
  }

  /**
   * The records of a sequential producer are stored in order. The exception is a record with an unknown outcome and no
   * sequence number, which may still be in flight when the next one is sent.
   */
  #checkProducerOrder(): void {
    const last = new Map<string, { readonly offset: number; readonly value: string }>()
    for (const { producer, identity, outcome, records } of this.#produces) {
      for (const record of records) {
        const place = this.#placeOf(record)
        if (place === undefined) continue
        const key = `${place.partition} ${producer}`
        const before = last.get(key)
        if (before !== undefined && place.offset < before.offset)
          this.#findings.add(
            'order-inversion',
            `${record.value} of ${producer} is at ${showPlace(place)}, before its earlier ${before.value} at ${before.offset}.`,
          )
        else if (outcome === 'ok' || identity === 'sequence')
          last.set(key, { offset: place.offset, value: record.value })
      }
    }
  }

  *#timedRecords(): Generator<TimedRecord> {
    for (const { records, outcome, startMs, endMs } of this.#produces)
      for (const record of records) {
        const place = this.#placeOf(record)
        if (place === undefined) continue
        yield { value: record.value, place, startMs, endMs: outcome === 'ok' ? endMs : undefined }
      }
  }

  /** Where it was seen, else where it was acknowledged. */
  #placeOf(record: ProducedRecord): Place | undefined {
    return this.#log.placeOf(record.value) ?? placeTold(record)
  }
}

function placeTold({ partition, offset }: ProducedRecord): Place | undefined {
  return partition === undefined || offset === undefined ? undefined : { partition, offset }
}
