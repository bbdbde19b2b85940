import type { GroupId } from '../../../base/ids.ts'
import type { Owner } from '../../access/owner.ts'
import type { TransactionRef } from '../../log/port/transaction.ts'
import type { ProducerEpoch } from '../port/transactions.ts'
import type { Account } from './quota.ts'

// Each command must be safe to repeat, because the router sends it again after a lost reply.

/** `freshId` is a random producer id, in case a new one is needed. It also identifies the request, so a retry fences no producer. */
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
  readonly expiryMs: number
  readonly previous?: ProducerEpoch | undefined
}

/** Begins a single-call transaction, which is opened, written and committed within one request. */
export interface BeginCommand extends WithFreshId {
  readonly kind: 'begin'
  readonly account: Account
  readonly owner?: Owner | undefined
  readonly participants: readonly GroupId[]
  /** A hash of the request, to detect the reuse of an idempotency key. Set only if the request has such a key. */
  readonly fingerprint?: string | undefined
}

interface FromProducer extends ProducerEpoch {
  /** Identifies the calling principal (`ownerKey`). A single-call transaction needs none, because only that call can reach it. */
  readonly sender?: string | undefined
}

export interface EnlistCommand extends FromProducer {
  readonly kind: 'enlist'
  readonly id: string
  readonly participants: readonly GroupId[]
  /** The consumer groups for which the transaction will commit offsets, each encoded by `offsetsKey`. */
  readonly groups?: readonly string[] | undefined
  /** Only add `groups`. The command is refused unless all `participants` already belong to an open transaction. */
  readonly addsOnlyGroups?: boolean | undefined
}

export interface EndCommand extends FromProducer, WithFreshId {
  readonly kind: 'end'
  readonly isCommit: boolean
  /** The serial number of the transaction to end. If omitted (KIP-890), the epoch identifies it, and ending it raises the epoch. */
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
  /** Sent after an unsafe recovery, which may have lost log entries. Skips the serial numbers that those may have issued. */
  | { readonly kind: 'recover' }

type FieldsOf<Kind> = Record<Exclude<keyof Extract<TransactionCommand, { kind: Kind }>, 'kind'>, true>

/** The fields of each command, listed so that tests can compare them with what each feature level may replicate. */
export const TRANSACTION_COMMANDS: { readonly [Kind in TransactionCommand['kind']]: FieldsOf<Kind> } = {
  init: {
    id: true,
    freshId: true,
    account: true,
    owner: true,
    takesFrom: true,
    timeoutMs: true,
    expiryMs: true,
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

/** The result of a successful command: the current producer id and epoch, and the serial number of the latest transaction. */
export interface ProducerGrant extends ProducerEpoch, TransactionRef {
  /** The stored result, if `begin` finds that a transaction with the same idempotency key has already committed. */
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
