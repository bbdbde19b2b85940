import { Waiters } from '../../time/waiters.ts'
import type { BrokerId, GroupId } from '../../types/ids.ts'

/** An append that is on its way. */
export interface Sending {
  readonly line: Line
  readonly number: number
  /** With whom it is; with nobody while it waits to be sent, or sent again. */
  at: Stay | undefined
  /** When it was held up first by what another broker works on. */
  heldUpSinceMs: number | undefined
}

/** Appends of a group that a broker works on, all that went there without any going elsewhere in between. */
interface Stay {
  readonly broker: BrokerId
  count: number
}

/** All appends of a group that are on their way. */
interface Line {
  readonly group: GroupId
  /** Those that wait to be sent, in the order in which they came. */
  readonly waiting: Sending[]
  /** Where the last one went. */
  stay: Stay | undefined
  count: number
  lastNumber: number
}

/** How long an append waits for those before it that another broker works on, all together: they may have been stored there. */
const HOLD_UP_MS = 250

/**
 * Keeps the order of appends that are sent without waiting for the answers to those before. While a leadership moves, the old
 * leader refuses what then goes to the next one, and nothing that came later may be there first. Thousands may be on their way
 * then: each is woken when its own turn comes.
 */
export class AppendSequencer {
  /** Who waits for its turn is woken when it may have come. */
  readonly turns = new Waiters<Sending>()
  readonly #lines = new Map<GroupId, Line>()
  readonly #isReachable: (broker: BrokerId) => boolean

  constructor(isReachable: (broker: BrokerId) => boolean) {
    this.#isReachable = isReachable
  }

  enter(group: GroupId): Sending {
    let line = this.#lines.get(group)
    if (line === undefined) {
      line = { group, waiting: [], stay: undefined, count: 0, lastNumber: 0 }
      this.#lines.set(group, line)
    }
    line.count++
    const sending: Sending = {
      line,
      number: ++line.lastNumber,
      at: undefined,
      heldUpSinceMs: undefined,
    }
    line.waiting.push(sending)
    return sending
  }

  /** Whether none of those before it waits to be sent. */
  isNext(sending: Sending): boolean {
    return sending.line.waiting[0] === sending
  }

  /** Whether the next one may go to this broker now; then it counts as sent. */
  mayGo(sending: Sending, to: BrokerId, nowMs: number): boolean {
    const { line } = sending
    if (line.stay?.broker !== to) {
      if (line.stay !== undefined && this.#holdsUp(line.stay, sending, nowMs)) return false
      line.stay = { broker: to, count: 0 }
    }
    line.stay.count++
    sending.at = line.stay
    line.waiting.shift()
    this.#wakeNext(line)
    return true
  }

  /** It was not taken, and is to be sent again. */
  refused(sending: Sending): void {
    const { waiting } = sending.line
    if (sending.at !== undefined) sending.at.count--
    sending.at = undefined
    let place = waiting.length
    while (place > 0 && waiting[place - 1]!.number > sending.number) place--
    waiting.splice(place, 0, sending)
    this.#wakeNext(sending.line)
  }

  /** It was answered or given up. */
  leave(sending: Sending): void {
    const { line, at } = sending
    if (at === undefined) line.waiting.splice(line.waiting.indexOf(sending), 1)
    else at.count--
    if (--line.count === 0) this.#lines.delete(line.group)
    this.#wakeNext(line)
  }

  #wakeNext({ waiting }: Line): void {
    if (waiting[0] !== undefined) this.turns.wake(waiting[0])
  }

  #holdsUp({ broker, count }: Stay, next: Sending, nowMs: number): boolean {
    if (count === 0 || !this.#isReachable(broker)) return false
    next.heldUpSinceMs ??= nowMs
    return nowMs - next.heldUpSinceMs < HOLD_UP_MS
  }
}
