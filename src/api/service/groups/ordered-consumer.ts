import { randomBytes } from 'node:crypto'

import { invariant } from '../../../base/invariant.ts'
import {
  claimOf,
  type Assignment,
  type PartitionClaim,
  type GroupMember,
  type GroupRef,
  type MemberCommit,
  type MemberListener,
} from '../../../services/groups/port/groups.ts'
import type { LeaseSettings } from '../../../services/groups/port/settings.ts'
import type { RecordId } from '../../../services/groups/port/status.ts'
import { progressOf, type ReadProgress } from '../read/subscription.ts'
import { AssignmentReader, type AssignedPosition } from './assignment-reader.ts'
import type { GroupTarget } from './lookup.ts'
import { UnackedGaps } from './unacked-gaps.ts'
import type {
  Acked,
  ConnectedWorker,
  FencedPartition,
  ModeConsumer,
  WorkerAck,
  WorkerEnding,
} from './worker.ts'

const GENERATED_PREFIX = '_'
/** If a client stops responding, its first unacked records in each partition, up to this many, are suspected of having crashed it. */
const SUSPECTS_MAX = 50
/** The most offset gaps (ranges without records) that are tracked for one member, divided among its partitions. */
const GAPS_MAX = 4_000

interface OwnedPartition extends AssignedPosition {
  /** Whether the member reads the partition, is asked to give it up, or has done so (even if the coordinator has not confirmed that). */
  state: 'reading' | 'revoking' | 'released'
  /** The group's committed offset in this partition, as far as it is known to be durable. */
  ackedOffset: number
  /** A range that was trimmed before it could be sent. The committed offset moves past it once all earlier records are acked. */
  trimmed: { readonly fromOffset: number; readonly logStart: number } | undefined
  /** Unacked offset ranges that hold no records. Commits skip them, as the record at the committed offset is blamed for a crash. */
  readonly gaps: UnackedGaps
  /** A commit that only moves the position past a gap is in flight. */
  isPassing: boolean
  /** The partition is being revoked only because the group is paused, so resuming the group cancels the revocation. */
  isRevokedByPause: boolean
}

/** A member of an ordered group: tracks its partitions, and turns the client's acks into commits. */
export class OrderedConsumer implements ModeConsumer, MemberListener {
  readonly member: string
  readonly #worker: ConnectedWorker
  readonly #group: GroupRef
  readonly #reader: AssignmentReader<OwnedPartition>
  readonly #owned = new Map<number, OwnedPartition>()
  /** The partitions whose next records are suspected of crashing members. */
  readonly #suspects = new Set<OwnedPartition>()
  readonly #isResumed: boolean
  #membership: GroupMember | undefined
  #isPaused = false
  #pausedByClient: ReadonlySet<number> = new Set()
  #isDraining = false
  #isSilent = false
  /** Whether the client knows its member name, and so can rejoin under it. A generated name is unknown until it has been sent. */
  #canRejoin: boolean

  constructor(worker: ConnectedWorker, target: GroupTarget) {
    const { group, member, isResumed } = target
    this.member = member ?? `${GENERATED_PREFIX}${randomBytes(8).toString('hex')}`
    this.#canRejoin = member !== undefined
    this.#worker = worker
    this.#group = group
    this.#isResumed = isResumed
    this.#reader = new AssignmentReader<OwnedPartition>(worker, target, {
      onTrimmed: (owned, fromOffset) => this.#skipped(owned, fromOffset),
      onGap: (owned, fromOffset) => {
        owned.gaps.add(fromOffset, owned.sentOffset, Math.ceil(GAPS_MAX / this.#owned.size))
        if (fromOffset <= owned.ackedOffset) this.#advance([owned.assignment])
      },
      recordsMax: () => this.#recordsMax(),
    })
  }

  progress(): ReadProgress {
    const positions = [...this.#owned].map(([partition, { sentOffset }]) => [partition, sentOffset] as const)
    return progressOf(positions, this.#reader.highWatermarks)
  }

  async join(): Promise<void> {
    const { groups } = this.#worker.caller.ports
    this.#membership = await groups.join(this.#group, this.member, this, this.#isResumed)
  }

  start(): void {
    this.#canRejoin = true
    this.#membership?.start()
  }

  drain(): void {
    this.#isDraining = true
    this.#membership?.drain()
  }

  pause(partitions: readonly number[]): void {
    this.#pausedByClient = new Set(partitions)
    this.#updateReader()
  }

  tick(): void {
    const wasSilent = this.#isSilent
    this.#isSilent = this.silentMs() >= this.#worker.terms.leaseMs / 2
    if (this.#isSilent && !wasSilent) this.#reportSilence()
  }

  async ack(ack: WorkerAck): Promise<Acked> {
    const lost: RecordId[] = []
    const accepted: RecordId[] = []
    /** Adds the partition's fencing token to an acked item. If the client no longer holds the record, it is reported as lost instead. */
    const fenced = <Item extends FencedPartition>(item: Item, offset: number): (Item & PartitionClaim)[] => {
      const record = { partition: item.partition, offset }
      const owned = this.#find(item)
      // An ack without a fencing token may date from before a seek, so it counts only for records that have been sent since.
      if (owned === undefined || (item.fence === undefined && offset >= owned.sentOffset)) {
        lost.push(record)
        return []
      }
      accepted.push(record)
      return [{ ...item, fence: owned.assignment.fence }]
    }
    const positions = (ack.positions ?? []).flatMap((each) =>
      each.nextOffset === 0 ? [] : fenced(each, each.nextOffset - 1),
    )
    const failed = (ack.failed ?? []).flatMap((each) => fenced(each, each.offset))
    const release = this.#findAll(ack.release ?? []).map(({ assignment }) => claimOf(assignment))
    const extend = ack.extend === true ? this.#claimsIn('revoking') : []
    if (accepted.length + release.length + extend.length === 0) return { lost }

    const isProgress = positions.some((position) => {
      const owned = this.#find(position)!
      return position.nextOffset > owned.ackedOffset && position.nextOffset <= owned.sentOffset
    })
    if (!isProgress || failed.length + release.length + extend.length > 0) this.#worker.link.payWrite()
    this.#setState(release, 'released')
    const stale = await this.#commit({ positions, failed, release, ...(extend.length > 0 && { extend }) })
    return { lost: [...lost, ...accepted.filter(({ partition }) => stale.includes(partition))] }
  }

  async end(how: WorkerEnding): Promise<void> {
    const hasLeft = how !== 'detach' && (this.#isDraining || this.member.startsWith(GENERATED_PREFIX))
    if (how === 'detach' && !this.#worker.caller.service.closing.aborted) this.#reportSilence()
    this.#owned.clear()
    await this.#membership?.end(hasLeft || !this.#canRejoin ? 'leave' : 'detach')
  }

  silentMs(): number {
    return this.#worker.link.silentMs
  }

  leasedCount(): number {
    let count = 0
    for (const owned of this.#owned.values()) count += unackedCount(owned)
    return count
  }

  assigned(assignments: readonly Assignment[]): void {
    for (const assignment of assignments) {
      if (this.#find(assignment) !== undefined) continue
      const { partition, nextOffset, isolateBelow = 0 } = assignment
      const owned: OwnedPartition = {
        assignment,
        state: 'reading',
        sentOffset: nextOffset,
        ackedOffset: nextOffset,
        trimmed: undefined,
        gaps: new UnackedGaps(),
        isPassing: false,
        isRevokedByPause: false,
      }
      this.#owned.set(partition, owned)
      if (nextOffset < isolateBelow) this.#suspects.add(owned)
    }
    const partitions = assignments.map(({ partition, fence, nextOffset, attempt, source }) => ({
      partition,
      fence,
      nextOffset,
      attempt,
      source,
    }))
    this.#worker.report({ type: 'assigned', partitions })
    this.#setState(assignments, 'reading')
    if (this.#isPaused) this.#revokeForPause()
  }

  revoking(claims: readonly PartitionClaim[], inMs: number): void {
    this.#setState(claims, 'revoking')
    this.#worker.report({
      type: 'revoking',
      partitions: claims.map(claimOf),
      inMs,
    })
    this.#advance(claims)
  }

  revoked(claims: readonly PartitionClaim[], reason: Parameters<MemberListener['revoked']>[1]): void {
    this.#setState(claims, 'released')
    for (const { assignment } of this.#findAll(claims)) this.#owned.delete(assignment.partition)
    this.#worker.report({ type: 'revoked', partitions: claims.map(claimOf), reason })
  }

  configured({ paused, ...terms }: LeaseSettings & { readonly paused: boolean }): void {
    this.#isPaused = paused
    this.#updateReader()
    this.#worker.setTerms(terms)
    if (paused) return this.#revokeForPause()
    const resumed = [...this.#owned.values()].filter(({ isRevokedByPause }) => isRevokedByPause)
    if (resumed.length > 0) this.assigned(resumed.map(({ assignment }) => assignment))
  }

  ended(error: Error): void {
    this.#worker.fail(error)
  }

  #find({ partition, fence }: FencedPartition): OwnedPartition | undefined {
    const owned = this.#owned.get(partition)
    return fence === undefined || fence === owned?.assignment.fence ? owned : undefined
  }

  #findAll(claims: readonly FencedPartition[]): OwnedPartition[] {
    return claims.flatMap((claim) => this.#find(claim) ?? [])
  }

  #setState(claims: readonly PartitionClaim[], state: OwnedPartition['state']): void {
    const changed = this.#findAll(claims).filter((owned) => owned.state !== 'released')
    for (const owned of changed) Object.assign(owned, { state, isRevokedByPause: false })
    if (changed.length > 0) this.#updateReader()
  }

  /** Revokes the busy partitions of a paused group, so that the client finishes its running records and drops the buffered ones. */
  #revokeForPause(): void {
    const busy = [...this.#owned.values()].filter(
      (owned) => owned.state === 'reading' && unackedCount(owned) > 0,
    )
    if (busy.length === 0 || this.#worker.isAutoAck) return
    this.revoking(
      busy.map(({ assignment }) => assignment),
      this.#worker.terms.leaseMs,
    )
    for (const owned of busy) owned.isRevokedByPause = true
  }

  #updateReader(): void {
    const isRead = ({ state, assignment }: OwnedPartition) =>
      !this.#isPaused && state === 'reading' && !this.#pausedByClient.has(assignment.partition)
    this.#reader.read([...this.#owned.values()].filter(isRead))
  }

  #claimsIn(state: OwnedPartition['state']): PartitionClaim[] {
    return [...this.#owned.values()]
      .filter((owned) => owned.state === state)
      .map(({ assignment }) => claimOf(assignment))
  }

  /** How many records may be sent now. While some are suspected of crashing members, they go one at a time, to find the culprit. */
  #recordsMax(): number {
    for (const owned of this.#suspects)
      if (owned.state === 'released' || owned.ackedOffset >= owned.assignment.isolateBelow!)
        this.#suspects.delete(owned)
    return this.#suspects.size === 0 ? Infinity : Number(this.leasedCount() === 0)
  }

  /** Tells the coordinator which unacked records may have crashed an unresponsive client. With automatic acks, it received none of them. */
  #reportSilence(): void {
    if (this.#worker.isAutoAck) return
    const isAlone = this.leasedCount() === 1
    const busy = [...this.#owned.values()].filter((owned) => unackedCount(owned) > 0)
    const positions = busy.flatMap(({ assignment, ackedOffset, gaps }) => {
      const nextOffset = gaps.after(ackedOffset)
      return nextOffset > ackedOffset ? { ...claimOf(assignment), nextOffset } : []
    })
    const silent = busy.map(({ assignment, sentOffset, ackedOffset, gaps }) => ({
      ...claimOf(assignment),
      endOffset: Math.min(sentOffset, gaps.after(ackedOffset, SUSPECTS_MAX)),
      isAlone,
    }))
    // Ignore errors: if the coordinator misses this report of an unresponsive client, its records merely get one more delivery attempt.
    void this.#membership?.commit({ positions, silent }).catch(() => undefined)
  }

  #skipped(owned: OwnedPartition, fromOffset: number): void {
    const { assignment, sentOffset: logStart, trimmed } = owned
    owned.trimmed = {
      fromOffset: trimmed?.logStart === fromOffset ? trimmed.fromOffset : fromOffset,
      logStart,
    }
    const resumeFrom = [{ partition: assignment.partition, nextOffset: logStart }]
    this.#worker.report({ type: 'reset', lost: logStart - fromOffset, resumeFrom })
    this.#advance([assignment])
  }

  async #commit(commit: MemberCommit): Promise<readonly number[]> {
    invariant(this.#membership !== undefined, 'Only a member that has joined owns partitions.')
    const positions = (commit.positions ?? []).map((acked) => {
      const { trimmed, gaps } = this.#find(acked) ?? {}
      const position = gaps?.offsetCount ? { ...acked, nextOffset: gaps.after(acked.nextOffset) } : acked
      return trimmed !== undefined && position.nextOffset >= trimmed.logStart
        ? { ...position, logStart: trimmed.logStart }
        : position
    })
    const stale = await this.#membership.commit({ ...commit, positions })
    for (const position of positions) {
      const owned = this.#find(position)
      if (owned === undefined) continue
      owned.ackedOffset = Math.max(owned.ackedOffset, position.nextOffset)
      owned.gaps.acked(owned.ackedOffset)
    }
    this.#advance(positions)
    return stale
  }

  /** Commits the position past an offset gap. Only one such commit runs at a time, as a filter can skip thousands of batches a second. */
  async #passGap(owned: OwnedPartition): Promise<void> {
    if (owned.isPassing) return
    owned.isPassing = true
    await this.#commit({ positions: [{ ...claimOf(owned.assignment), nextOffset: owned.ackedOffset }] })
    owned.isPassing = false
    this.#advance([owned.assignment])
  }

  /** Where all earlier records are acked, commits past trimmed ranges and offset gaps, or gives up a partition that is being revoked. */
  #advance(claims: readonly PartitionClaim[]): void {
    const { isAutoAck, fail } = this.#worker
    const release: PartitionClaim[] = []
    for (const owned of this.#findAll(claims)) {
      const { assignment, state, trimmed, ackedOffset, sentOffset } = owned
      if (trimmed !== undefined && ackedOffset >= trimmed.fromOffset) {
        this.#commit({ positions: [{ ...claimOf(assignment), nextOffset: trimmed.logStart }] }).catch(fail)
        owned.trimmed = undefined
      } else if (owned.gaps.after(ackedOffset) > ackedOffset) this.#passGap(owned).catch(fail)
      else if (isAutoAck && state === 'revoking' && ackedOffset >= sentOffset) release.push(assignment)
    }
    if (release.length > 0) this.ack({ release }).catch(fail)
  }
}

function unackedCount({ sentOffset, ackedOffset, trimmed, gaps }: OwnedPartition): number {
  const skipped = trimmed === undefined ? 0 : trimmed.logStart - trimmed.fromOffset
  return Math.max(0, sentOffset - ackedOffset - skipped - gaps.offsetCount)
}
