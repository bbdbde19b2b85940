import { Waiters } from '../../base/time/waiters.ts'
import type { BrokerId, GroupId } from '../../base/ids.ts'
import type { CallRoute } from './routes.ts'

/** One pending append. */
export interface Ticket {
  readonly queue: Queue
  readonly number: number
  /** The route on which the append is in flight. Undefined while it waits to be sent. */
  reservation: Reservation | undefined
  /** When the append began to wait for the former leader's replies to earlier appends. */
  heldUpSinceMs: number | undefined
}

/** Counts consecutive appends that are in flight on the same route. */
interface Reservation {
  readonly route: CallRoute
  count: number
}

/** All pending appends of one group. */
interface Queue {
  readonly group: GroupId
  /** The appends that wait to be sent, oldest first. */
  readonly waiting: Ticket[]
  /** The route of the append that was sent last, and the number of appends in flight on it. */
  reservation: Reservation | undefined
  count: number
  lastNumber: number
}

/** How long an append waits for the former leader to reply to earlier appends. */
const HOLD_UP_MS = 250

/**
 * Keeps pipelined appends in order across a leader change. The old leader rejects some appends, and later ones must not reach
 * the new leader before those are sent again. Thousands may be waiting, so only the next one is woken.
 */
export class AppendSequencer {
  /** Wakes a waiting append when it may have become ready to send. */
  readonly turns = new Waiters<Ticket>()
  readonly #queues = new Map<GroupId, Queue>()
  readonly #isReachable: (broker: BrokerId) => boolean

  constructor(isReachable: (broker: BrokerId) => boolean) {
    this.#isReachable = isReachable
  }

  enter(group: GroupId): Ticket {
    let queue = this.#queues.get(group)
    if (queue === undefined) {
      queue = { group, waiting: [], reservation: undefined, count: 0, lastNumber: 0 }
      this.#queues.set(group, queue)
    }
    queue.count++
    const ticket: Ticket = {
      queue,
      number: ++queue.lastNumber,
      reservation: undefined,
      heldUpSinceMs: undefined,
    }
    queue.waiting.push(ticket)
    return ticket
  }

  /** Whether no earlier append waits to be sent. */
  isNext(ticket: Ticket): boolean {
    return ticket.queue.waiting[0] === ticket
  }

  /** Whether the next append may take this route now. If so, it counts as sent. */
  mayGo(ticket: Ticket, route: CallRoute, nowMs: number): boolean {
    const { queue } = ticket
    if (queue.reservation?.route !== route) {
      if (queue.reservation !== undefined && this.#holdsUp(queue.reservation, route, ticket, nowMs))
        return false
      queue.reservation = { route, count: 0 }
    }
    queue.reservation.count++
    ticket.reservation = queue.reservation
    queue.waiting.shift()
    this.#wakeNext(queue)
    return true
  }

  /** The append was rejected, and returns to its position in the queue. */
  refused(ticket: Ticket): void {
    const { waiting } = ticket.queue
    if (ticket.reservation !== undefined) ticket.reservation.count--
    ticket.reservation = undefined
    let index = waiting.length
    while (index > 0 && waiting[index - 1]!.number > ticket.number) index--
    waiting.splice(index, 0, ticket)
    this.#wakeNext(ticket.queue)
  }

  /** The append has succeeded or finally failed. */
  leave(ticket: Ticket): void {
    const { queue, reservation } = ticket
    if (reservation === undefined) queue.waiting.splice(queue.waiting.indexOf(ticket), 1)
    else reservation.count--
    if (--queue.count === 0) this.#queues.delete(queue.group)
    this.#wakeNext(queue)
  }

  #wakeNext({ waiting }: Queue): void {
    if (waiting[0] !== undefined) this.turns.wake(waiting[0])
  }

  #holdsUp({ route, count }: Reservation, nextRoute: CallRoute, next: Ticket, nowMs: number): boolean {
    if (count === 0) return false
    // Same leader, new route: wait for all replies on the old route, or an append delayed there could be stored after this one.
    if (route.to === nextRoute.to) return true
    if (!this.#isReachable(route.to)) return false
    next.heldUpSinceMs ??= nowMs
    return nowMs - next.heldUpSinceMs < HOLD_UP_MS
  }
}
