import { sh } from '../../../base/codec/shell-word.ts'
import { messageWithHint, SynodError } from '../../../base/errors.ts'
import type { BrokerId, GroupId } from '../../../base/ids.ts'
import { isInternalTopic } from '../../../base/topic.ts'
import type { PartitionLog } from '../../log/partition-log.ts'
import type { ErasureScope } from '../machine/tables/operation-table.ts'
import { hasMajority } from '../operations/operation-steps.ts'
import type { ReconcilerHost } from '../operations/reconciler-host.ts'
import type { Operation } from '../port/operation.ts'
import type { Erased } from '../../log/compaction/round.ts'
import type { DiskChecks, DiskState, LogBound } from './disk-checks.ts'

/** The most partitions that one erasure works on at a time. It is low because each partition is rewritten. */
const PARTITIONS_AT_ONCE = 8
/** How long an erasure must be blocked before the reason is reported. Most problems resolve themselves. */
const REPORT_AFTER_MS = 2_000
const DELETED_ARCHIVE =
  'A deleted topic of this name may still have files in the archive. If that lasts beyond three minutes, `synod doctor` says why.'
const WHOLE_LOG = Number.MAX_SAFE_INTEGER

export interface ErasureHost extends ReconcilerHost {
  readonly log: Pick<PartitionLog, 'erase'>
  readonly disks: Pick<DiskChecks, 'of'>
}

/** `partitions` is how many more partitions the controller may poll in this round, for all erasures together. */
export interface PollBudget {
  partitions: number
}

interface Progress {
  readonly stepsDone: number
  readonly blocker: string | undefined
  readonly isDone?: boolean
}

/**
 * One erasure on the controller (../DESIGN.md#erasures). It keeps its progress in memory, and every step is idempotent, so a
 * new controller starts over.
 */
export class ErasureRun {
  readonly #host: ErasureHost
  readonly #id: string
  readonly #erasure: ErasureScope
  /**
   * For each partition that has erased the keys: the slot up to which replicas must drop their log, and the Paxos configuration at that
   * time. If the configuration changes, the partition is erased again, because an unsafe recovery may have brought the records back.
   */
  readonly #rounds = new Map<GroupId, Erased & { readonly configuration: number }>()
  /** The highest count of erased records that a leader of each partition has given. */
  readonly #recordCounts = new Map<GroupId, number>()
  /** The brokers that have dropped the erased entries. One that is down stays listed, as any change here makes all purge their files. */
  readonly #dropped = new Set<BrokerId>()
  /** The id of the current request to purge deleted data from disk files, and the brokers in `#dropped` when it was made. */
  #purge: { readonly name: string; readonly brokers: string } | undefined
  #blocker: { readonly text: string | undefined; readonly sinceMs: number } = { text: undefined, sinceMs: 0 }
  #dueMs = 0

  constructor(host: ErasureHost, id: string, erasure: ErasureScope) {
    this.#host = host
    this.#id = id
    this.#erasure = erasure
  }

  async advance(operation: Operation, budget: PollBudget): Promise<void> {
    const { clock, metadataGroup } = this.#host
    if (clock.nowMs() < this.#dueMs) return
    const {
      stepsDone: done,
      blocker,
      isDone,
    } = (await this.#runRounds(budget)) ?? (await this.#checkDisks(operation))
    const recordCount = [...this.#recordCounts.values()].reduce((sum, count) => sum + count, 0)
    const { subject } = operation
    const hasCounted = subject.kind === 'erase' && recordCount > (subject.recordCount ?? 0)
    if (isDone === true && !hasCounted) return this.#end()
    const nowMs = clock.nowMs()
    if (blocker !== this.#blocker.text) this.#blocker = { text: blocker, sinceMs: nowMs }
    const isLasting = blocker !== undefined && nowMs - this.#blocker.sinceMs >= REPORT_AFTER_MS
    // Poll less often while blocked: a broker may be down for days, while more and more erasures wait for it.
    if (isLasting && done <= operation.stepsDone) this.#dueMs = nowMs + REPORT_AFTER_MS / 2
    const problem = isLasting ? `The operation is waiting. ${blocker}`.slice(0, 1_000) : undefined
    const stepsDone = Math.min(done, operation.stepsTotal - 1)
    if (hasCounted || stepsDone !== operation.stepsDone || problem !== operation.problem)
      await metadataGroup.submit({
        kind: 'reportProgress',
        operation: this.#id,
        stepsDone,
        recordCount,
        problem,
      })
  }

  /** Has the leaders rewrite their partitions without the keys and the trimmed records. Undefined when all have. */
  async #runRounds(budget: PollBudget): Promise<Progress | undefined> {
    const { metadata, peers, log } = this.#host
    const { keyHashes, partitions } = this.#erasure
    const open = partitions.flatMap(({ group, beforeOffset }) => {
      const found = metadata.partition(group)
      const isOpen = found && this.#rounds.get(group)?.configuration !== found.placement.configuration
      return isOpen ? { ...found, beforeOffset } : []
    })
    if (open.length === 0) return undefined
    // Another compaction round means more entries to drop, so discard the brokers' earlier confirmations.
    this.#dropped.clear()
    this.#purge = undefined
    const able = open.filter(({ placement }) => hasMajority(placement, metadata, peers.isVoting))
    const polled = able.slice(0, Math.min(PARTITIONS_AT_ONCE, budget.partitions))
    budget.partitions -= polled.length
    const polls = polled.map(
      async ({ topic, placement: { partition, group, configuration, replicas }, beforeOffset }) => {
        try {
          // The user's record keys do not apply to an internal topic such as `_synod.schedules`. There, the data to erase has already been
          // superseded by newer records, so compaction removes it.
          const scope = isInternalTopic(topic.name) ? { keyHashes: [], compacts: true } : { keyHashes }
          const erased = await log.erase(topic, partition, { id: this.#id, ...scope, beforeOffset })
          if (erased !== undefined) {
            this.#rounds.set(group, { ...erased, configuration })
            this.#recordCounts.set(group, Math.max(erased.recordCount, this.#recordCounts.get(group) ?? 0))
          }
          const full = erased === undefined ? replicas.find(peers.isFull) : undefined
          return (
            full && `The disk of broker ${full} is nearly full, and a rewrite needs room. Free some space.`
          )
        } catch (error) {
          if (!(error instanceof SynodError)) throw error
          return `Partition ${partition} of '${topic.name}' cannot be rewritten. ${messageWithHint(error)}`
        }
      },
    )
    const failure = (await Promise.all(polls)).find((text) => text !== undefined)
    const stuck = open.find((each) => !able.includes(each))
    const noMajority =
      stuck &&
      `Partition ${stuck.placement.partition} of '${stuck.topic.name}' has no majority. Start its brokers (${stuck.placement.replicas.join(', ')}).`
    return { stepsDone: partitions.length - open.length, blocker: noMajority ?? failure }
  }

  /**
   * Has every broker purge the erased data from its files, because any of them may once have had a replica. A broker that still has the
   * erased entries could pass them to a new replica, so the purge is repeated until one begins after all brokers have dropped them. While a
   * broker is down, the others purge anyway.
   */
  async #checkDisks({ subject }: Operation): Promise<Progress> {
    const { metadata, disks, newId } = this.#host
    const members = metadata.brokers().map(({ id }) => id)
    const asked = this.#purge
    const check = { operation: this.#id, bounds: this.#bounds(), purge: asked?.name }
    const states = await disks.of(members, check)
    const purgedCount = members.filter((id) => states.get(id)?.kind === 'purged').length
    for (const [id, state] of states)
      if (state.kind !== 'behind') this.#dropped.add(id)
      else if (state.group !== undefined) this.#dropped.delete(id)
    const brokers = members.filter((id) => this.#dropped.has(id)).join()
    if (asked?.brokers !== brokers) this.#purge = { name: newId(), brokers }
    const hasArchive = [...metadata.archive.deleted.values()].some(
      ({ name }) => subject.kind === 'erase' && name === subject.topic,
    )
    const archiveBlocker = hasArchive ? DELETED_ARCHIVE : undefined
    return {
      stepsDone: this.#erasure.partitions.length + purgedCount,
      blocker:
        members.map((id) => this.#blockerAt(id, states.get(id))).find((text) => text !== undefined) ??
        archiveBlocker,
      isDone: asked === this.#purge && purgedCount === members.length && !hasArchive,
    }
  }

  #bounds(): LogBound[] {
    return this.#erasure.partitions.map(({ group }) => {
      if (this.#host.metadata.partition(group) === undefined) return { group, throughSlot: WHOLE_LOG }
      const { slot, appliedSlot } = this.#rounds.get(group)!
      return { group, throughSlot: slot, appliedSlot }
    })
  }

  #blockerAt(broker: BrokerId, state: DiskState | undefined): string | undefined {
    if (state === undefined)
      return `Broker ${broker} does not respond, and its disk may hold the records. Start it. If it is permanently lost: ${sh`synod broker remove ${broker} --force`}`
    if (state.kind === 'failed') return `Broker ${broker} cannot clear its data folder. ${state.reason}`
    if (state.kind !== 'behind') return undefined
    const found = state.group === undefined ? undefined : this.#host.metadata.partition(state.group)
    return found === undefined
      ? `Broker ${broker} is still catching up.`
      : `Broker ${broker} has not yet dropped the old records of partition ${found.placement.partition}.`
  }

  async #end(): Promise<void> {
    const { metadata, metadataGroup, wallMs, logger } = this.#host
    const removed = metadata.removedBrokers().map(({ id }) => id)
    const problem =
      removed.length === 0
        ? undefined
        : `It could not reach the data folders of removed brokers (${removed.slice(0, 100).join(', ')}). Delete them if they still exist.`
    await metadataGroup.submit({
      kind: 'endOperation',
      operation: this.#id,
      state: 'done',
      problem,
      atMs: wallMs(),
    })
    logger.info({ operation: this.#id, kind: 'erase' }, 'Finished an operation.')
  }
}
