import type { GroupId } from '../../../base/ids.ts'
import type { Owner } from '../../access/owner.ts'
import type { TransactionRef } from '../../log/port/transaction.ts'
import type { ProducerEpoch } from '../port/transactions.ts'
import type { Account } from './room.ts'

// Each command is safe to repeat, because the router sends it again after a lost reply.

/** A random producer id of this shard. It also identifies the request, so that a repetition fences no producer. */
interface WithFreshId {
  readonly id: string
  readonly freshId: number
}

export const ANY_OWNER = '*'

export interface InitCommand extends WithFreshId {
  readonly kind: 'init'
  readonly account: Account
  readonly owner: Owner
  /** The `ownerKey` of another owner from whom the caller may take the id, or `ANY_OWNER`. */
  readonly takesFrom?: string | undefined
  readonly timeoutMs: number
  readonly previous?: ProducerEpoch | undefined
}

/** Begins a transaction of one call. */
export interface BeginCommand extends WithFreshId {
  readonly kind: 'begin'
  readonly account: Account
  readonly owner?: Owner | undefined
  readonly participants: readonly GroupId[]
  /** Only with an idempotency key. */
  readonly fingerprint?: string | undefined
}

interface FromProducer extends ProducerEpoch {
  /** The `ownerKey` of the caller. A transaction of one call needs none, because only that call can reach it. */
  readonly sender?: string | undefined
}

export interface EnlistCommand extends FromProducer {
  readonly kind: 'enlist'
  readonly id: string
  readonly participants: readonly GroupId[]
  /** The `offsetsKey` of each consumer group that gets offsets. */
  readonly groups?: readonly string[] | undefined
  /** The participants must take part in an open transaction already. */
  readonly addsOnlyGroups?: boolean | undefined
}

export interface EndCommand extends FromProducer, WithFreshId {
  readonly kind: 'end'
  readonly isCommit: boolean
  /** The transaction to end. If it is omitted, the command raises the epoch. */
  readonly serial?: number | undefined
  readonly receipts?: string | undefined
}

export type ProducerCommand = InitCommand | BeginCommand | EnlistCommand | EndCommand

export type TransactionCommand =
  | ProducerCommand
  /** Ends an open transaction as its timeout would. */
  | ({ readonly kind: 'abort' } & TransactionRef)
  /** All participants have applied the marker. */
  | { readonly kind: 'done'; readonly serial: number }
  /** Only advances the time. */
  | { readonly kind: 'tick' }
  /** The log may have lost its end in an unsafe recovery. */
  | { readonly kind: 'recover' }

type FieldsOf<Kind> = Record<Exclude<keyof Extract<TransactionCommand, { kind: Kind }>, 'kind'>, true>

/** The replicated fields of each command, for the list of its feature level. */
export const TRANSACTION_COMMANDS: { readonly [Kind in TransactionCommand['kind']]: FieldsOf<Kind> } = {
  init: {
    id: true,
    freshId: true,
    account: true,
    owner: true,
    takesFrom: true,
    timeoutMs: true,
    previous: true,
  },
  begin: { id: true, freshId: true, account: true, owner: true, participants: true, fingerprint: true },
  enlist: {
    id: true,
    producerId: true,
    epoch: true,
    sender: true,
    participants: true,
    groups: true,
    addsOnlyGroups: true,
  },
  end: {
    id: true,
    producerId: true,
    epoch: true,
    sender: true,
    freshId: true,
    isCommit: true,
    serial: true,
    receipts: true,
  },
  abort: { producerId: true, serial: true },
  done: { serial: true },
  tick: {},
  recover: {},
}

/** The id's producer after the command, and the serial of its latest transaction. */
export interface ProducerGrant extends ProducerEpoch, TransactionRef {
  /** Only from `begin`: the transaction has committed before. */
  readonly receipts?: string | undefined
}

export type RefusalCause =
  | 'unknown-producer'
  | 'fenced'
  | 'other-owner'
  /** The markers of the previous transaction are on their way. */
  | 'busy'
  | 'not-open'
  /** The command refers to an earlier transaction. */
  | 'stale'
  | 'key-reused'
  | 'no-room'
  | 'too-many-participants'
  | 'too-many-groups'

export type Verdict = ProducerGrant | RefusalCause
