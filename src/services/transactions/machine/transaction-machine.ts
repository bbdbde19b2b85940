import { u64 } from '../../../base/codec/layout.ts'
import type { GroupId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { Cell, RowMachine } from '../../../replication/replica/row-machine.ts'
import { ENTRY_KIND, type Entry } from '../../../replication/replica/state-machine.ts'
import { readCommands } from '../../../replication/shards/command-entries.ts'
import { ownerKey } from '../../access/owner.ts'
import type { TransactionRef } from '../../log/port/transaction.ts'
import { TRANSACTION_LIMITS, type ProducerEpoch, type ShardCut } from '../port/transactions.ts'
import {
  ANY_OWNER,
  TRANSACTION_COMMANDS,
  type BeginCommand,
  type EndCommand,
  type EnlistCommand,
  type ProducerGrant,
  type InitCommand,
  type RefusalCause,
  type TransactionCommand,
  type Verdict,
} from './commands.ts'
import { groupsBytes, IdTable, isEnding, isOpen, isSingle, stateBytes, type IdState } from './id-table.ts'

/** The highest epoch given to a producer. It is one below Kafka's maximum, so that a timeout can always fence by raising the epoch. */
export const EPOCH_MAX = 32_766
/** A caller that has used up its quota loses transactional ids that have been idle this long. Flink, for one, leaves many behind. */
const EVICTABLE_MS = 10 * 60_000
const EXPIRIES_PER_ENTRY = 1_000

/** The first bytes of the rows' keys. They are stored on disk: do not change them. */
const TAGS = { now: 1, ids: 2, serial: 3 }

export type Outcome = 'committed' | 'aborted' | 'timed-out'

export interface AppliedCommands {
  /** The result of each command. Undefined for internal commands such as `tick`. */
  readonly results: readonly (Verdict | undefined)[]
  /** The transactions that now need their markers. */
  readonly decided: readonly { readonly serial: number; readonly outcome: Outcome }[]
}

/** The replicated state of one shard of transactions. See ../DESIGN.md. */
export class TransactionMachine extends RowMachine<AppliedCommands> {
  readonly #ids = new IdTable(this.stored, TAGS.ids)
  readonly #now = new Cell(this.stored, TAGS.now, u64, 0)
  readonly #serial = new Cell(this.stored, TAGS.serial, u64, 0)
  #wallMs = 0
  #decided: { serial: number; outcome: Outcome }[] = []

  /** The shard time of the last entry, in milliseconds. */
  get now(): number {
    return this.#now.value
  }

  /** The shard time at which a `tick` aborts a transaction. */
  get nextTimeout(): number | undefined {
    return this.#ids.timeouts.firstMs
  }

  /** The epoch time at which a `tick` forgets an id. */
  get nextExpiryMs(): number | undefined {
    return this.#ids.expiries.firstMs
  }

  /** The transactions that are open or still sending markers, by serial number. */
  get unfinished(): ReadonlyMap<number, IdState> {
    return this.#ids.unfinished
  }

  get idCount(): number {
    return this.#ids.size
  }

  get(id: string): IdState | undefined {
    return this.#ids.get(id)
  }

  states(): Iterable<IdState> {
    return this.#ids.values()
  }

  cut(): ShardCut {
    const uncommitted = [...this.unfinished.values()].filter(
      ({ unfinished }) => unfinished?.isCommit !== true,
    )
    return { lastSerial: this.#serial.value, uncommitted: uncommitted.map(({ serial }) => serial) }
  }

  /** Whether a marker for this transaction will still be sent. */
  holds({ producerId, serial }: TransactionRef): boolean {
    return this.unfinished.get(serial)?.unfinished?.producerId === producerId
  }

  /** Checks, without writing, that the producer's open transaction already includes all these participants and groups. */
  verify({ id, participants, groups, ...producer }: Omit<EnlistCommand, 'kind'>): Verdict {
    const state = this.#current(id, producer)
    if (typeof state === 'string') return state
    if (!isOpen(state)) return 'not-open'
    const { unfinished } = state
    const missing = [
      ...missingFrom(unfinished.participants, participants),
      ...missingFrom(unfinished.groups, groups),
    ]
    return missing.length === 0 ? granted(state) : 'not-open'
  }

  apply({ kind, body }: Pick<Entry, 'kind' | 'body'>): AppliedCommands {
    if (kind !== ENTRY_KIND.DATA) return { results: [], decided: [] }
    const { at, wallMs, commands } = readCommands<TransactionCommand>(body, 'transaction', (each) =>
      Object.hasOwn(TRANSACTION_COMMANDS, each),
    )
    this.#now.raise(at)
    this.#wallMs = wallMs
    this.#decided = []
    this.#passTime()
    return { results: commands.map((command) => this.#execute(command)), decided: this.#decided }
  }

  #passTime(): void {
    const ids = this.#ids
    for (const id of ids.timeouts.takeDue(this.#now.value)) this.#abortUnasked(ids.get(id)!, 'timed-out')
    for (
      let count = 0;
      count < EXPIRIES_PER_ENTRY && (this.nextExpiryMs ?? Infinity) <= this.#wallMs;
      count++
    )
      ids.delete(ids.expiries.first!)
  }

  /** Aborts without the producer's request, and raises its epoch. Otherwise it would commit its remaining work as a new transaction. */
  #abortUnasked(state: IdState, outcome: Outcome): Verdict {
    invariant(state.epoch <= EPOCH_MAX, 'An open transaction leaves an epoch to fence its producer.')
    const fenced = { epoch: state.epoch + 1, previous: pairOf(state), last: { isCommit: false } }
    return this.#save({ ...this.#decide(state, outcome), ...fenced })
  }

  #abort(transaction: TransactionRef): Verdict {
    const state = this.unfinished.get(transaction.serial)
    if (state === undefined || !this.holds(transaction) || state.unfinished!.isCommit === true)
      return 'not-open'
    return isOpen(state) ? this.#abortUnasked(state, 'aborted') : granted(state)
  }

  #execute(command: TransactionCommand): Verdict | undefined {
    switch (command.kind) {
      case 'init':
        return this.#init(command)
      case 'begin':
        return this.#begin(command)
      case 'enlist':
        return this.#enlist(command)
      case 'end':
        return this.#end(command)
      case 'abort':
        return this.#abort(command)
      case 'done':
        this.#finish(command.serial)
        return undefined
      case 'recover':
        // Skip the serial numbers that lost log entries may have issued, because participants would reject a reused one. The epoch time
        // times 1,000 is above all of them, since no shard begins 1,000 transactions per millisecond.
        this.#serial.raise(this.#wallMs * 1_000)
        return undefined
      case 'tick':
        return undefined
    }
  }

  #init({ id, account, owner, takesFrom, timeoutMs, expiryMs, freshId, previous }: InitCommand): Verdict {
    const state = this.get(id)
    const times = { timeoutMs, expiryMs, usedAtMs: 0 }
    const fields = { id, account, owner, ...times, request: freshId, previous, last: undefined }
    if (state === undefined) {
      const created = { ...fields, producerId: freshId, epoch: 0, serial: 0 }
      return this.#freeQuota(created) ? this.#save(created) : 'no-room'
    }
    const isOwn = belongsTo(state, ownerKey(owner))
    if (!isOwn && takesFrom !== ANY_OWNER && !belongsTo(state, takesFrom)) return 'other-owner'
    if (state.request === freshId) return granted(state)
    if (previous !== undefined && !isSame(previous, state)) {
      if (!isSame(previous, state.previous)) return 'fenced'
      // The producer sent its former epoch, which has since been raised on its behalf, so return the current one. Raising it again would
      // let a delayed duplicate of this request fence the producer.
      if (isOwn && state.epoch <= EPOCH_MAX) return granted(state)
    }
    // Charge the id to the new caller. If its quota is full, it still gets the id, and the previous account stays charged.
    const keeper = this.#ids.quota.fits(account, stateBytes(state)) ? account : state.account
    const aborted = isOpen(state) ? this.#decide(state, 'aborted') : state
    return this.#save({ ...aborted, ...fields, account: keeper, ...nextEpoch(state, freshId) })
  }

  #begin({ id, account, owner, freshId, participants, fingerprint }: BeginCommand): Verdict {
    const state = this.get(id)
    if (state !== undefined) {
      const isCommitted = state.last?.isCommit === true
      if ((isCommitted || isOpen(state)) && state.fingerprint !== fingerprint) return 'key-reused'
      if (isCommitted) return { ...granted(state), receipts: state.receipts ?? '' }
      if (state.request === freshId) return isOpen(state) ? granted(state) : 'not-open'
      if (isOpen(state)) this.#save({ ...this.#decide(state, 'aborted'), last: { isCommit: false } })
      if (state.unfinished !== undefined) return 'busy'
    }
    const { singleTimeoutMs: timeoutMs, receiptsMs: expiryMs } = TRANSACTION_LIMITS
    const producer = { producerId: freshId, epoch: 0, request: freshId }
    return this.#add(
      { id, account, owner, ...producer, timeoutMs, expiryMs, usedAtMs: 0, serial: 0, fingerprint },
      participants,
    )
  }

  #enlist({ id, participants, groups, addsOnlyGroups, ...producer }: EnlistCommand): Verdict {
    const state = this.#current(id, producer)
    if (typeof state === 'string') return state
    if (addsOnlyGroups === true && this.verify({ id, participants, ...producer }) === 'not-open')
      return 'not-open'
    return isEnding(state) ? 'busy' : this.#add(state, participants, groups)
  }

  /** Adds participants and groups to the open transaction, and begins one if none is open. */
  #add(state: IdState, wanted: readonly GroupId[], wantedGroups?: readonly string[]): Verdict {
    invariant(!isEnding(state), 'A decided transaction gains no participants.')
    const { producerId, timeoutMs } = state
    const open = state.unfinished ?? {
      producerId,
      participants: [],
      startedAtMs: this.#wallMs,
      deadline: this.#now.value + timeoutMs,
    }
    const participants = [...open.participants, ...missingFrom(open.participants, wanted)]
    if (participants.length > TRANSACTION_LIMITS.participants) return 'too-many-participants'
    const known = state.unfinished?.groups
    const groups = [...(known ?? []), ...missingFrom(known, wantedGroups)]
    if (groupsBytes(groups) > TRANSACTION_LIMITS.groupsBytes) return 'too-many-groups'
    const serial = state.unfinished === undefined ? this.#serial.value + 1 : state.serial
    const grown = {
      ...state,
      serial,
      unfinished: { ...open, participants, ...(groups.length > 0 && { groups }) },
    }
    if (!this.#freeQuota(grown)) return 'no-room'
    this.#serial.raise(serial)
    return this.#save(grown)
  }

  #end(command: EndCommand): Verdict {
    const { id, serial, isCommit, freshId, receipts } = command
    const state = this.get(id)
    if (state === undefined) return 'unknown-producer'
    if (!isSingle(state) && !belongsTo(state, command.sender)) return notOwner(state, command)
    const isStale = serial !== undefined && serial !== state.serial
    if (isStale && isSingle(state)) return 'stale'
    const current = this.#current(id, command)
    const hasEnded = isSame(command, state.last?.by)
    if (typeof current === 'string') return hasEnded ? repeated(state, isCommit) : current
    if (isStale) return 'stale'
    // Under KIP-890, a producer may abort before any of its writes has arrived. The new epoch then fences those writes.
    const isEmptyAbort = serial === undefined && !isCommit
    if (!isOpen(state) && !isEmptyAbort) return hasEnded ? repeated(state, isCommit) : 'not-open'
    const by = pairOf(command)
    const decided = isOpen(state) ? this.#decide(state, isCommit ? 'committed' : 'aborted') : state
    const raised = serial === undefined && { ...nextEpoch(state, freshId), previous: by }
    return this.#save({ ...decided, ...raised, last: { isCommit, by }, receipts })
  }

  #finish(serial: number): void {
    const state = this.unfinished.get(serial)
    if (state === undefined || isOpen(state)) return
    const { last, fingerprint } = state
    // Keep a single-call transaction only if its caller or a retry may still ask for the outcome.
    const isAskedFor = last?.by === undefined || (last.isCommit && fingerprint !== undefined)
    if (isSingle(state) && !isAskedFor) this.#ids.delete(state.id)
    else this.#save({ ...state, unfinished: undefined })
  }

  /** The state of the id, if the producer has its current epoch, and is its owner. */
  #current(id: string, producer: ProducerEpoch & Pick<EndCommand, 'sender'>): IdState | RefusalCause {
    const state = this.get(id)
    if (state === undefined) return 'unknown-producer'
    if (!isSingle(state) && !belongsTo(state, producer.sender)) return notOwner(state, producer)
    if (isSame(producer, state) && state.epoch <= EPOCH_MAX) return state
    const isKnown = [state, state.previous].some((each) => each?.producerId === producer.producerId)
    return isKnown ? 'fenced' : 'unknown-producer'
  }

  #decide(state: IdState, outcome: Outcome): IdState {
    invariant(isOpen(state), 'Only an open transaction is decided.')
    this.#decided.push({ serial: state.serial, outcome })
    return { ...state, unfinished: { ...state.unfinished, isCommit: outcome === 'committed' } }
  }

  /** Whether the new state fits the caller's quota. If necessary, it first evicts that caller's long-idle transactional ids. */
  #freeQuota(state: IdState): boolean {
    const ids = this.#ids
    const before = ids.get(state.id)
    const bytes = stateBytes(state) - (before === undefined ? 0 : stateBytes(before))
    while (bytes > 0 && !ids.quota.fits(state.account, bytes)) {
      const idle = ids.longestIdle(state.account)
      if (idle === undefined || this.#wallMs - idle.usedAtMs < EVICTABLE_MS) return false
      invariant(idle.unfinished === undefined, 'An id with a transaction is not evicted.')
      if (idle.id === state.id) this.#save(idle)
      else ids.delete(idle.id)
    }
    return true
  }

  #save(state: IdState): ProducerGrant {
    const before = this.get(state.id)
    if (before?.unfinished !== undefined) {
      invariant(state.serial === before.serial, 'An id has one transaction at a time.')
      const { isCommit } = before.unfinished
      if (state.unfinished === undefined)
        invariant(isCommit !== undefined, 'Only a decided transaction ends.')
      else invariant(isCommit === undefined || isCommit === state.unfinished.isCommit, 'A decision is final.')
    }
    this.#ids.set(state.id, { ...state, usedAtMs: this.#wallMs })
    return granted(state)
  }
}

function granted({ producerId, epoch, serial }: IdState): ProducerGrant {
  return { producerId, epoch, serial }
}

function belongsTo({ owner }: IdState, key: string | undefined): boolean {
  return owner !== undefined && ownerKey(owner) === key
}

/** The error for a caller that does not own the id. A producer whose id was taken over gets 'fenced', as with any successor. */
function notOwner(state: IdState, { producerId, epoch }: ProducerEpoch): RefusalCause {
  return producerId === state.producerId && epoch < state.epoch ? 'fenced' : 'other-owner'
}

function repeated(state: IdState, isCommit: boolean): Verdict {
  return state.last?.isCommit === isCommit ? granted(state) : 'not-open'
}

function pairOf({ producerId, epoch }: ProducerEpoch): ProducerEpoch {
  return { producerId, epoch }
}

function isSame(one: ProducerEpoch, other: ProducerEpoch | undefined): boolean {
  return one.producerId === other?.producerId && one.epoch === other.epoch
}

function nextEpoch({ producerId, epoch }: ProducerEpoch, freshId: number): ProducerEpoch {
  return epoch < EPOCH_MAX ? { producerId, epoch: epoch + 1 } : { producerId: freshId, epoch: 0 }
}

function missingFrom<Item>(known: readonly Item[] = [], wanted: readonly Item[] = []): Item[] {
  const missing = new Set(wanted)
  for (const item of known) missing.delete(item)
  return [...missing]
}
