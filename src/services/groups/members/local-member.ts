import { hasCode, ignoreExpected, isTransient, SynodError } from '../../../base/errors.ts'
import { sleep, type Clock } from '../../../base/time/clock.ts'
import type { GroupMember, MemberCommit, MemberListener } from '../port/groups.ts'
import { leaseSettingsOf } from '../port/settings.ts'
import {
  digestOf,
  TRUST_SHARE,
  type Joined,
  type MemberBeat,
  type MemberId,
} from '../coordinator/member-messages.ts'
import type { OwnedPartition } from '../machine/views.ts'
import { CommitQueue } from './commit-queue.ts'
import { HeldPartitions, SAFE_SHARE } from './held-partitions.ts'
import {
  coordinatorRetryMs,
  type HeartbeatSource,
  type MemberReport,
  type ShardHeartbeats,
} from './shard-heartbeats.ts'

const INTERVAL_MS_MAX = 10_000
/** Leases are renewed while at least this much time is left, so that even the shortest one survives a coordinator election. */
const FAILOVER_MS = 3_000
/** A sign of life this long after the join shows that the join was not the delayed request of a dead process. */
const PROOF_MS = 2_000
const COMMIT_RETRIES_MS_MAX = 30_000

export interface AcceptedJoin {
  readonly id: MemberId
  readonly sentAtMs: number
  readonly reply: Joined
}

/** A member's connection to its coordinator. */
interface MemberLink {
  readonly clock: Clock
  readonly heartbeats: ShardHeartbeats
  /** Joins the same group as a new instance. */
  rejoin(): Promise<AcceptedJoin>
  commit(commit: MemberCommit): Promise<readonly number[]>
  leave(id: MemberId): Promise<void>
  drain(id: MemberId): Promise<void>
  sourceOf(owned: OwnedPartition): string
  onEnded(): void
}

/** A member of an ordered group, at the broker that serves its client. See DESIGN.md. */
export class LocalMember implements GroupMember, HeartbeatSource {
  readonly #link: MemberLink
  readonly #partitions: HeldPartitions
  readonly #commits = new CommitQueue((commit) => this.#send(commit))
  /** Undefined after the member has ended. */
  #listener: MemberListener | undefined
  #id: MemberId
  #latest: MemberReport
  #config: Pick<Joined, 'paused' | 'leaseMs' | 'timeoutMs'>
  #joinedAtMs = 0
  #renewedAtMs = -Infinity
  #repliedAtMs = Infinity
  #leaseEndMs = 0
  #isDraining = false
  #isStarted = false
  #rejoining: Promise<void> | undefined
  #ending: Promise<void> | undefined
  #failure: Error | undefined

  constructor(link: MemberLink, listener: MemberListener, admission: AcceptedJoin) {
    this.#link = link
    this.#listener = listener
    this.#id = admission.id
    this.#latest = reportOf(admission)
    this.#config = { paused: admission.reply.paused, ...leaseSettingsOf(admission.reply) }
    this.#partitions = new HeldPartitions({
      clock: link.clock,
      listener: () => this.#listener,
      sourceOf: (owned) => link.sourceOf(owned),
      isCutOff: () => link.clock.nowMs() - this.#repliedAtMs > this.#config.leaseMs / 2,
      trustMs: () => (this.#client() === 'silent' ? 0 : TRUST_SHARE * this.#config.leaseMs),
      release: (release) => void this.commit({ release }).catch(ignoreExpected),
    })
    this.#admit(admission)
  }

  start(): void {
    this.#isStarted = true
    if (this.#failure !== undefined) return this.fail(this.#failure)
    this.#listener?.configured(this.#config)
    this.#act()
  }

  async commit(commit: MemberCommit): Promise<readonly number[]> {
    const undo = this.#partitions.giveUp(commit)
    try {
      return await this.#commits.add(commit)
    } catch (error) {
      undo()
      throw error
    }
  }

  /** Asks the coordinator to move this member's partitions to others. If that fails, they move when the member leaves. */
  drain(): void {
    this.#isDraining = true
    void this.#link.drain(this.#id).catch(ignoreExpected)
  }

  end(how: 'leave' | 'detach'): Promise<void> {
    return (this.#ending ??= this.#finish(how))
  }

  /** Ends the member without leaving. Its pending commits fail. */
  fail(error: Error): void {
    this.#failure ??= error
    if (!this.#isStarted) return this.#link.heartbeats.delete(this)
    const listener = this.#listener
    void this.end('detach')
    listener?.ended(error)
  }

  beat(): MemberBeat {
    const running = this.#listener?.leasedCount() ?? 0
    const client = this.#client()
    // A client that is still silent when its lease ends counts as stopped. It is evidently receiving nothing, which makes it stop by
    // itself. If its connection recovers, it reads the `revoked` event before any later frame.
    const hasStopped = client === 'silent' && this.#link.clock.nowMs() >= this.#leaseEndMs
    return {
      ...this.#id,
      seen: digestOf(this.#latest.state),
      client,
      running,
      ...(hasStopped && { trustMs: 0 }),
    }
  }

  /**
   * How long the coordinator may delay its reply to a heartbeat (a long poll). A lease runs from when a heartbeat is sent, and is renewed
   * here only by the reply to the next one, so it must outlast two such delays.
   */
  waitMs(): number {
    const { leaseMs } = this.#config
    const intervalMs = Math.min(INTERVAL_MS_MAX, leaseMs / 3, (SAFE_SHARE * leaseMs - FAILOVER_MS) / 2)
    if (typeof this.#latest.state === 'string') return intervalMs
    const nowMs = this.#link.clock.nowMs()
    if (this.#client() !== 'silent')
      return Math.max(0, Math.min(intervalMs, this.#renewedAtMs + 2 * intervalMs - nowMs))
    // Time the next heartbeat for the end of the lease, because it lets the coordinator remove the silent member.
    return nowMs < this.#leaseEndMs ? Math.min(intervalMs, this.#leaseEndMs - nowMs) : intervalMs
  }

  receive(report: MemberReport): void {
    const { beat, state, sentAtMs, slot } = report
    if (beat.instance !== this.#id.instance || slot < this.#latest.slot) return
    this.#latest = report
    if (typeof state !== 'string') {
      const { paused } = state
      const { leaseMs, timeoutMs } = leaseSettingsOf(state)
      if (beat.client !== 'silent') {
        this.#renewedAtMs = Math.max(this.#renewedAtMs, sentAtMs)
        this.#leaseEndMs = Math.max(this.#leaseEndMs, sentAtMs + SAFE_SHARE * leaseMs)
      }
      const old = this.#config
      const isChanged = paused !== old.paused || leaseMs !== old.leaseMs || timeoutMs !== old.timeoutMs
      this.#config = { paused, leaseMs, timeoutMs }
      if (isChanged && this.#isStarted) this.#listener?.configured(this.#config)
    }
    if (this.#isStarted) this.#act()
    this.#repliedAtMs = this.#link.clock.nowMs()
  }

  #admit(admission: AcceptedJoin): void {
    this.#id = admission.id
    if (this.#listener === undefined) return
    this.#joinedAtMs = this.#link.clock.nowMs()
    this.#latest = reportOf(admission)
    this.#leaseEndMs = 0
    this.#link.heartbeats.add(this)
    this.receive(this.#latest)
    if (this.#isDraining) this.drain()
  }

  #client(): MemberBeat['client'] {
    const silentMs = this.#listener?.silentMs() ?? Infinity
    if (silentMs >= TRUST_SHARE * this.#config.leaseMs) return 'silent'
    return this.#link.clock.nowMs() - silentMs >= this.#joinedAtMs + PROOF_MS ? 'proven' : 'new'
  }

  #act(): void {
    if (this.#listener === undefined) return
    const { state, sentAtMs, heldMs } = this.#latest
    if (typeof state !== 'string')
      return this.#partitions.update(state.partitions, sentAtMs + SAFE_SHARE * heldMs, this.#leaseEndMs)
    if (state !== 'deleted')
      this.#partitions.revokeAll(state === 'replaced' || state === 'fenced' ? 'fenced' : 'lease')
    if (state === 'fenced') this.fail(memberFenced(this.#id.member))
    // Rejoin even a deleted group: the join fails, and its error says whether the group or the whole topic was deleted.
    if (state === 'deleted' || (state === 'gone' && this.#client() !== 'silent'))
      this.#rejoining ??= this.#rejoin()
  }

  async #rejoin(): Promise<void> {
    this.#link.heartbeats.delete(this)
    const admission = await this.#link.rejoin().catch((error: Error) => this.fail(error))
    this.#rejoining = undefined
    if (admission !== undefined) this.#admit(admission)
  }

  /** Sends a commit with retries. Giving up ends the member, because after a lost nack a later commit would skip the failed record. */
  async #send(commit: MemberCommit): Promise<readonly number[]> {
    const { clock } = this.#link
    const giveUpMs = clock.nowMs() + Math.min(this.#config.leaseMs, COMMIT_RETRIES_MS_MAX)
    let unknownOutcome: SynodError | undefined
    while (this.#failure === undefined) {
      try {
        return await this.#link.commit(commit)
      } catch (error) {
        if (!isRetryable(error)) throw error
        if (error.code === 'outcome-unknown') unknownOutcome = error
        if (clock.nowMs() >= giveUpMs) this.fail(unknownOutcome ?? error)
        else await sleep(clock, coordinatorRetryMs(clock))
      }
    }
    throw this.#failure
  }

  async #finish(how: 'leave' | 'detach'): Promise<void> {
    this.#listener = undefined
    this.#link.heartbeats.delete(this)
    this.#partitions.revokeAll('released')
    await this.#commits.drained()
    await this.#rejoining
    // If the leave fails, the partitions are freed when the lease expires.
    if (how === 'leave' && this.#failure === undefined) await this.#link.leave(this.#id).catch(ignoreExpected)
    // Report that the client may keep working for half a lease, because it may not know that its connection has ended.
    else this.#link.heartbeats.sendLast({ ...this.beat(), trustMs: TRUST_SHARE * this.#config.leaseMs })
    this.#link.onEnded()
  }
}

function reportOf({ id, sentAtMs, reply }: AcceptedJoin): MemberReport {
  return {
    beat: { ...id, client: 'new', running: 0 },
    sentAtMs,
    state: reply.states[0]!,
    slot: reply.slot,
    heldMs: reply.heldMs,
  }
}

function isRetryable(error: unknown): error is SynodError {
  return isTransient(error, 'read') || hasCode(error, 'outcome-unknown')
}

function memberFenced(member: string): SynodError {
  return new SynodError(
    'member-fenced',
    `Another process has joined the group as '${member}', and has taken over its partitions.`,
  )
}
