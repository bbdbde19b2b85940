import { asBuffer } from '../../../base/codec/bytes.ts'
import type { GroupId } from '../../../base/ids.ts'
import { DeadlineHeap } from '../../../base/time/deadline-heap.ts'
import type { StoredState } from '../../../replication/replica/row-machine.ts'
import { Table } from '../../../replication/replica/table.ts'
import type { Owner } from '../../access/owner.ts'
import type { ProducerEpoch } from '../port/transactions.ts'
import { accountName, Quota, type Account } from './quota.ts'

/** The first letter of each stored id. It separates Kafka's transactional ids from the ids of single-call transactions. */
export const ID_PREFIX = { kafka: 'k', single: 's' } as const

/** A transaction that is open, or whose markers are on their way. */
export interface Unfinished {
  /** The producer id that began the transaction. The transactional id may get a new one before the markers are applied. */
  readonly producerId: number
  readonly participants: readonly GroupId[]
  /** The consumer groups for which the transaction has sent offsets, each encoded by `offsetsKey`. Undefined if there are none. */
  readonly groups?: readonly string[] | undefined
  readonly startedAtMs: number
  /** In shard time. */
  readonly deadline: number
  /** Undefined while the transaction is open. */
  readonly isCommit?: boolean | undefined
}

/**
 * What a shard knows about one transactional id or idempotency key. It is immutable, and stored as JSON.
 * - `unfinished` is the transaction `serial`. It is first open, then decided (`isCommit`), and is removed
 *   once its markers are applied. It skips no step, and its decision never changes.
 * - An id with an `unfinished` transaction neither expires nor is evicted, and cannot begin another.
 * - `epoch` exceeds `EPOCH_MAX` only after an abort that fenced the producer. No transaction is open then.
 */
export interface IdState extends ProducerEpoch {
  readonly id: string
  /** The account that is charged for this id's memory. */
  readonly account: Account
  /** Undefined for a transaction of the brokers themselves. */
  readonly owner?: Owner | undefined
  /** The random id of the latest `init` or `begin` command, by which a retry is recognised. */
  readonly request: number
  readonly timeoutMs: number
  readonly usedAtMs: number
  /** How long after `usedAtMs` the id is forgotten, unless it has a transaction. */
  readonly expiryMs: number
  /** The serial of the latest transaction, or 0. */
  readonly serial: number
  readonly unfinished?: Unfinished | undefined
  /** How the latest transaction since `init` ended, and which producer asked for that. After a timeout, `by` is undefined. */
  readonly last?: { readonly isCommit: boolean; readonly by?: ProducerEpoch | undefined } | undefined
  /** The producer's former id and epoch, if the epoch was raised without another producer taking over. It may still send these. */
  readonly previous?: ProducerEpoch | undefined
  readonly fingerprint?: string | undefined
  readonly receipts?: string | undefined
}

/** The stored fields, also the nested ones. Their order is fixed, so that equal states give equal rows on all replicas. */
// oxfmt-ignore
export const ID_FIELDS = Object.keys({
  id: 0, account: 0, request: 0, timeoutMs: 0, usedAtMs: 0, producerId: 0, epoch: 0, serial: 0, unfinished: 0, participants: 0,
  startedAtMs: 0, deadline: 0, isCommit: 0, last: 0, by: 0, previous: 0, fingerprint: 0, receipts: 0,
  owner: 0, group: 0, subject: 0, matched: 0, names: 0, issuedAtMs: 0, groups: 0, expiryMs: 0,
} satisfies Record<keyof IdState | keyof Owner | keyof Unfinished | keyof NonNullable<IdState['last']>, 0>)

export function isSingle({ id }: Pick<IdState, 'id'>): boolean {
  return id.startsWith(ID_PREFIX.single)
}

export function isOpen(state: IdState): state is IdState & { readonly unfinished: Unfinished } {
  return state.unfinished !== undefined && state.unfinished.isCommit === undefined
}

export function isEnding(state: IdState): boolean {
  return state.unfinished?.isCommit !== undefined
}

const STATE_BYTES = 400
/** The quota bytes per open transaction. Set high, so one caller's quota runs out before a partition's limit on open transactions. */
const UNFINISHED_BYTES = 48 * 1024
const PARTICIPANT_BYTES = 32

export function groupsBytes(groups: readonly string[] = []): number {
  return groups.reduce((sum, key) => sum + PARTICIPANT_BYTES + Buffer.byteLength(key), 0)
}

/** The bytes that an id's state is charged against its account's capacity. */
export function stateBytes({ id, account, owner, unfinished, receipts = '' }: IdState): number {
  const openBytes =
    unfinished === undefined
      ? 0
      : UNFINISHED_BYTES + PARTICIPANT_BYTES * unfinished.participants.length + groupsBytes(unfinished.groups)
  // Count the owner's size only if it comes from an issuer. A key, or the subject of its token, is already counted in `account`.
  const ownerBytes = owner?.matched === undefined ? 0 : JSON.stringify(owner).length
  return (
    STATE_BYTES + id.length + account[0].length + account[1].length + ownerBytes + openBytes + receipts.length
  )
}

/** Equal times are ordered by id, so that a restored replica picks the same ids as the others. */
const byTime = () => new DeadlineHeap<string>((a, b) => (a < b ? -1 : 1))

/** The ids of one shard, with their indexes. */
export class IdTable extends Table<string, IdState> {
  readonly quota = new Quota()
  /** The transactions that are open or still sending markers, by serial number. */
  readonly unfinished = new Map<number, IdState>()
  /** The open transactions, by deadline in shard time. */
  readonly timeouts = byTime()
  /** The ids without a transaction, by expiry time in epoch milliseconds. */
  readonly expiries = byTime()
  /** The Kafka ids without a transaction, by account and by their last use. */
  readonly #idle = new Map<string, DeadlineHeap<string>>()

  constructor(stored: StoredState, tag: number) {
    super(stored, {
      tag,
      keyBytes: (id) => Buffer.from(id),
      encode: (state) => Buffer.from(JSON.stringify(state, ID_FIELDS)),
      decode({ value }) {
        const state = JSON.parse(asBuffer(value!).toString()) as IdState
        return [state.id, state]
      },
    })
  }

  /** The account's transactional id that has been idle longest. */
  longestIdle(account: Account): IdState | undefined {
    const id = this.#idle.get(accountName(account))?.first
    return id === undefined ? undefined : this.get(id)
  }

  protected override reindex(before: IdState | undefined, after: IdState | undefined): void {
    if (before !== undefined) this.#remove(before)
    if (after !== undefined) this.#add(after)
  }

  #add(state: IdState): void {
    const { id, account, usedAtMs } = state
    this.quota.add(account, stateBytes(state))
    if (isOpen(state)) this.timeouts.set(id, state.unfinished.deadline)
    if (state.unfinished !== undefined) return void this.unfinished.set(state.serial, state)
    this.expiries.set(id, usedAtMs + state.expiryMs)
    if (isSingle(state)) return
    const idle = this.#idle.get(accountName(account)) ?? byTime()
    idle.set(id, usedAtMs)
    this.#idle.set(accountName(account), idle)
  }

  #remove(state: IdState): void {
    const { id, account } = state
    this.quota.add(account, -stateBytes(state))
    this.unfinished.delete(state.serial)
    this.timeouts.delete(id)
    this.expiries.delete(id)
    const idle = this.#idle.get(accountName(account))
    idle?.delete(id)
    if (idle?.size === 0) this.#idle.delete(accountName(account))
  }
}
