import { unreachable } from '../../../../src/base/invariant.ts'
import { Findings, type Finding } from '../findings.ts'
import type { GroupAnomalyName, GroupFindings } from './anomalies.ts'
import { heldUntilMs } from './attempts.ts'
import type {
  AlterOperation,
  CheckedGroup,
  GroupEndOperation,
  GroupOperation,
  ParkOperation,
  WorkOperation,
} from './operation.ts'
import { checkCoverage, checkOwners, checkPositions, checkSeekCount } from './partition-checks.ts'
import { PartitionHistory } from './partition-history.ts'
import { RecordChecks } from './record-checks.ts'
import { WorkReport } from './work-report.ts'

export interface GroupVerdict {
  /** Empty if the history violates no guarantee. */
  readonly anomalies: ReadonlyMap<GroupAnomalyName, Finding>
  readonly work: WorkReport
}

/**
 * Checks the history of one consumer group. It knows only what clients observed, and orders two calls only if they did
 * not overlap in real time. Time and memory are linear in the records, except for sorting owners and positions.
 */
export class GroupHistoryChecker {
  readonly #group: CheckedGroup
  readonly #partitions = new Map<number, PartitionHistory>()
  readonly #changes: AlterOperation[] = []
  #end: GroupEndOperation | undefined

  constructor(group: CheckedGroup) {
    this.#group = group
  }

  add(operation: GroupOperation): void {
    switch (operation.type) {
      case 'work':
        return this.#work(operation)
      case 'own':
        return void this.#of(operation.partition).ownerships.set(operation, operation)
      case 'position':
        return void this.#of(operation.partition).positions.push(operation)
      case 'alter':
        return this.#alter(operation)
      case 'parked':
      case 'replay':
        return this.#park(operation)
      case 'end':
        this.#end = operation
        for (const [partition, logStart] of operation.logStarts?.entries() ?? [])
          this.#of(partition).logStart = logStart
        for (const [partition, gaps] of operation.gaps?.entries() ?? [])
          this.#of(partition).gaps = new Set(gaps)
        return
      default:
        unreachable(operation)
    }
  }

  /** Unprocessed records are reported only if the history has an `end`. */
  finish(): GroupVerdict {
    const findings: GroupFindings = new Findings()
    const work = new WorkReport()
    for (const history of this.#partitions.values()) {
      const checks = new RecordChecks(this.#group, history, findings)
      for (let offset = 0; offset < history.attempts.end; offset++) {
        const attempts = history.attempts.of(offset)
        checks.check(offset, attempts)
        work.add(attempts)
      }
      checkOwners(history, findings)
      checkPositions(history, findings)
      checkSeekCount(history, findings)
    }
    this.#checkRevisions(findings)
    if (this.#end !== undefined) this.#checkEnd(this.#end, findings)
    return { anomalies: findings.byName, work }
  }

  #work(work: WorkOperation): void {
    const { client, source, fence, askedMs, receivedMs } = work
    let previous: PartitionHistory | undefined
    for (const record of work.records) {
      const history = this.#of(record[0])
      history.attempts.add(work, record)
      if (history === previous) continue
      previous = history
      history.sources.set(source ?? '', Math.max(history.sources.get(source ?? '') ?? askedMs, askedMs))
      if (fence !== undefined)
        history.owned(fence, { client, source, startMs: receivedMs, endMs: heldUntilMs(work) })
    }
  }

  #alter(change: AlterOperation): void {
    const { outcome, startMs, endMs, seek = [] } = change
    if (outcome === 'failed') return
    if (outcome === 'ok') this.#changes.push(change)
    for (const { partition, nextOffset } of seek) {
      const history = this.#of(partition)
      history.seeks.push({ nextOffset, startMs, endMs: outcome === 'ok' ? endMs : Infinity })
      if (change.isBackward !== true) history.unskippedFrom = Math.max(history.unskippedFrom, nextOffset)
    }
  }

  #park({ type, records }: ParkOperation): void {
    for (const { partition, offset } of records) {
      const { parked, replays } = this.#of(partition)
      if (type === 'parked') parked.add(offset)
      else replays.set(offset, (replays.get(offset) ?? 0) + 1)
    }
  }

  /** The response to a repeated change may show a later revision than the change created, so only real time orders them. */
  #checkRevisions(findings: GroupFindings): void {
    for (const change of this.#changes) {
      const { ifRevision, startMs } = change
      if (ifRevision === undefined) continue
      const conflicts = (other: AlterOperation): boolean =>
        other.ifRevision === ifRevision || (other.endMs < startMs && (other.revision ?? 0) > ifRevision)
      if (this.#changes.some((other) => other !== change && conflicts(other)))
        findings.add(
          'lost-update',
          `The change at ${startMs} succeeded, but another one had replaced revision ${ifRevision}.`,
        )
    }
  }

  #checkEnd({ ends, lost }: GroupEndOperation, findings: GroupFindings): void {
    let lostMin = 0
    let lostMax = 0
    for (const [partition, end] of ends.entries()) {
      const history = this.#of(partition)
      lostMin += checkCoverage(history, end, findings)
      for (const { nextOffset } of history.seeks) lostMax += Math.max(0, history.logStart - nextOffset)
    }
    if (lost < lostMin || lost > lostMax)
      findings.add(
        'wrong-lost-count',
        `The group counts ${lost} lost records instead of ${lostMin} to ${lostMax}.`,
      )
  }

  #of(partition: number): PartitionHistory {
    let history = this.#partitions.get(partition)
    if (history === undefined) {
      history = new PartitionHistory(partition, this.#group.starts?.[partition] ?? 0)
      this.#partitions.set(partition, history)
    }
    return history
  }
}
