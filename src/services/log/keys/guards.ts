import { SynodError } from '../../../base/errors.ts'
import type { Timers } from '../../../base/time/clock.ts'
import { Waiters } from '../../../base/time/waiters.ts'
import { ENTRY_KIND, type Entry } from '../../../consensus/paxos/state.ts'
import { REFUSALS, type Waiting } from '../../../replication/replica/proposals.ts'
import { decodeStep, isCompactionStep, restoredSegmentOf } from '../records/compaction-steps.ts'
import { isPacked } from '../records/packed-batch.ts'
import type { AppliedBatch } from '../records/record-machine.ts'
import { eachKey, keyText } from './batch-keys.ts'

/** The limit of concurrent conditional appends per partition. */
const GUARDS_MAX = 10_000
/** How often a conditional append rechecks a pending write to its key. It must poll: if that write is refused, nothing wakes it. */
const RECHECK_MS = 100

/** Rejects a proposal whose conditions must be checked again. It never leaves the leader. */
export const CHECK_AGAIN = new SynodError('overloaded', 'A key changed while its condition was checked.')

/** Watches the keys of a conditional append, from before their lookup until the append's outcome. */
export interface ConditionGuard {
  readonly keys: readonly string[]
  /** An entry that was applied since the lookup began may have changed one of the keys. */
  isOutdated: boolean
}

type Queue = readonly Waiting<AppliedBatch>[]

/** Admits a conditional append to the log only if no entry between its lookup and its slot touches its keys. */
export class ConditionGuards {
  readonly #byBody = new Map<Uint8Array, ConditionGuard>()
  readonly #byKey = new Map<string, Set<ConditionGuard>>()
  /** Caches the keys of each body, because an undecided entry is checked in every turn until it is applied. */
  readonly #keysOfBodies = new WeakMap<Uint8Array, readonly string[]>()
  readonly #waiters = new Waiters<'applied'>()

  /** `body` is the object that will be proposed. Errors: 'overloaded'. */
  open(body: Uint8Array, keys: readonly Buffer[]): ConditionGuard {
    if (this.#byBody.size >= GUARDS_MAX) throw REFUSALS.full()
    const guard = { keys: keys.map(keyText), isOutdated: false }
    this.#byBody.set(body, guard)
    for (const key of guard.keys)
      this.#byKey.set(key, (this.#byKey.get(key) ?? new Set<ConditionGuard>()).add(guard))
    return guard
  }

  close(body: Uint8Array): void {
    const guard = this.#byBody.get(body)!
    this.#byBody.delete(body)
    for (const key of guard.keys) {
      const guards = this.#byKey.get(key)
      guards?.delete(guard)
      if (guards?.size === 0) this.#byKey.delete(key)
    }
  }

  applied(entry: Entry, result: AppliedBatch): void {
    if (this.#byBody.size === 0) return
    if (hasUnknownKeys(entry) || (result.kind === 'control' && mayRemoveValues(entry))) this.outdateAll()
    else if (result.kind === 'appended')
      for (const key of this.#keysOf(entry.body))
        for (const guard of this.#byKey.get(key) ?? []) guard.isOutdated = true
    this.#waiters.wake('applied')
  }

  outdateAll(): void {
    for (const guard of this.#byBody.values()) guard.isOutdated = true
  }

  nextApplied(clock: Timers): Promise<void> {
    return this.#waiters.next('applied', RECHECK_MS, clock)
  }

  /**
   * Rejects each queued conditional append whose keys may have changed since their lookup, and returns the rest of the queue. The queue
   * gets the slots right after `undecided`, the entries of any leader that are not applied yet. Paxos chooses an entry only on top of the
   * log that its leader had, so a condition that holds now still holds when the entry is applied.
   */
  admit(queue: Queue, undecided: () => readonly Entry[] | undefined): Queue {
    if (this.#byBody.size === 0 || !queue.some(({ body }) => this.#byBody.has(body))) return queue
    const known = undecided()
    const entries = known?.some(hasUnknownKeys) === true || queue.some(hasUnknownKeys) ? undefined : known
    const touched = new Set<string>()
    const note = ({ kind, body }: Pick<Entry, 'kind' | 'body'>) => {
      if (kind !== ENTRY_KIND.DATA || isCompactionStep(body)) return
      for (const key of this.#keysOf(body)) if (this.#byKey.has(key)) touched.add(key)
    }
    entries?.forEach(note)
    return queue.filter((waiting) => {
      const guard = this.#byBody.get(waiting.body)
      const mayGo =
        guard === undefined ||
        (entries !== undefined && !guard.isOutdated && !guard.keys.some((key) => touched.has(key)))
      if (mayGo) note(waiting)
      else waiting.reject(CHECK_AGAIN)
      return mayGo
    })
  }

  #keysOf(body: Uint8Array): readonly string[] {
    const known = this.#keysOfBodies.get(body)
    if (known !== undefined) return known
    const keys: string[] = []
    eachKey(body, (key) => keys.push(keyText(key)))
    this.#keysOfBodies.set(body, keys)
    return keys
  }
}

/** A segment of a restore, or a batch that was packed before the topic got its index, conflicts with every conditional append. */
function hasUnknownKeys({ kind, body }: Pick<Entry, 'kind' | 'body'>): boolean {
  return kind === ENTRY_KIND.DATA && (isPacked(body) || restoredSegmentOf(body) !== undefined)
}

/** Whether the entry may remove values, which restarts condition checks. Excludes compaction copies, or a check might never finish. */
function mayRemoveValues({ kind, body }: Entry): boolean {
  return (
    kind !== ENTRY_KIND.DATA ||
    !isCompactionStep(body) ||
    ['activate', 'hide'].includes(decodeStep(body).kind)
  )
}
