import { ignoreExpected } from '../../../base/errors.ts'
import type { Clock, Timer } from '../../../base/time/clock.ts'
import type { MemberHeartbeat, MemberBeat, MemberReply, MemberState } from '../coordinator/member-messages.ts'

const RETRY_MS = 250
/** A request or its reply counts as lost when the reply is this late. */
const OVERDUE_MS = 1_000
/** The least gap between heartbeats, per member. Each heartbeat lists all members, so a burst of joins must not send one each. */
const SPACING_MS_PER_MEMBER = 1
const SPACING_MS_MAX = 500

/** One member's part of a reply. */
export interface MemberReport extends Pick<MemberReply, 'slot' | 'heldMs'> {
  readonly beat: Omit<MemberBeat, 'seen'>
  readonly sentAtMs: number
  readonly state: MemberState
}

export interface HeartbeatSource {
  beat(): MemberBeat
  /** How long the reply to a heartbeat that is sent now may take. */
  waitMs(): number
  receive(report: MemberReport): void
}

type Send = (heartbeat: Omit<MemberHeartbeat, 'broker'>) => Promise<MemberReply>

/** Keeps one heartbeat waiting at a coordinator, for all members that this broker serves in the shard. */
export class ShardHeartbeats {
  readonly #clock: Clock
  readonly #send: Send
  readonly #members = new Set<HeartbeatSource>()
  #coordinator: string | undefined
  #sentAtMs = -Infinity
  #sentCount = 0
  #next: { readonly dueMs: number; readonly timer: Timer } | undefined

  constructor(clock: Clock, send: Send) {
    this.#clock = clock
    this.#send = send
  }

  /** Adds a member and sends a heartbeat soon. Call it after a rejoin too, since the pending heartbeat names the old instance. */
  add(member: HeartbeatSource): void {
    this.#members.add(member)
    this.#beatWithin(0)
  }

  delete(member: HeartbeatSource): void {
    this.#members.delete(member)
    if (this.#members.size > 0) return
    this.#next?.timer.cancel()
    this.#next = undefined
  }

  /** Sends a final heartbeat for a member that has ended here. Losing it is harmless: its partitions are just reassigned later. */
  sendLast(beat: MemberBeat): void {
    void this.#send({ coordinator: undefined, waitMs: 0, members: [beat] }).catch(ignoreExpected)
  }

  #beatWithin(delayMs: number): void {
    const nowMs = this.#clock.nowMs()
    const spacingMs = Math.min(SPACING_MS_MAX, SPACING_MS_PER_MEMBER * this.#members.size)
    const dueMs = Math.max(nowMs + delayMs, this.#sentAtMs + spacingMs)
    if (this.#members.size === 0 || dueMs >= (this.#next?.dueMs ?? Infinity)) return
    this.#next?.timer.cancel()
    this.#next = { dueMs, timer: this.#clock.later(() => void this.#beat(), dueMs - nowMs) }
  }

  async #beat(): Promise<void> {
    const number = ++this.#sentCount
    const sentAtMs = (this.#sentAtMs = this.#clock.nowMs())
    const members = [...this.#members]
    const beats = members.map((member) => member.beat())
    const waitMs = Math.ceil(members.reduce((least, member) => Math.min(least, member.waitMs()), Infinity))
    this.#next = undefined
    this.#beatWithin(waitMs + OVERDUE_MS)
    const reply = await this.#send({ coordinator: this.#coordinator, waitMs, members: beats }).catch(
      ignoreExpected,
    )
    if (reply !== undefined) {
      const { slot, heldMs, states } = reply
      this.#coordinator = reply.coordinator
      for (const [index, member] of members.entries())
        member.receive({ beat: beats[index]!, state: states[index]!, sentAtMs, slot, heldMs })
    }
    if (number === this.#sentCount)
      this.#beatWithin(reply === undefined ? coordinatorRetryMs(this.#clock) : 0)
  }
}

/** Random, so that the callers of a failed coordinator do not all reach its successor at once. */
export function coordinatorRetryMs(clock: Clock): number {
  return RETRY_MS * (0.5 + clock.random())
}
