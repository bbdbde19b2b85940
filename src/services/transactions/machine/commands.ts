import type { GroupId } from '../../../base/ids.ts'
import type { TransactionRef } from '../../log/port/transaction.ts'
import type { ProducerEpoch } from '../port/transactions.ts'
import type { Owner } from './room.ts'

// Each command is safe to repeat, because the router sends it again after a lost reply.

/** A random producer id of this shard. It also identifies the request, so that a repetition fences no producer. */
interface WithFreshId {
  readonly id: string
  readonly freshId: number
}

export interface InitCommand extends WithFreshId {
  readonly kind: 'init'
  readonly owner: Owner
  readonly timeoutMs: number
  readonly previous?: ProducerEpoch | undefined
}

/** Begins a transaction of one call. */
export interface BeginCommand extends WithFreshId {
  readonly kind: 'begin'
  readonly owner: Owner
  readonly participants: readonly GroupId[]
  /** Only with an idempotency key. */
  readonly fingerprint?: string | undefined
}

export interface EnlistCommand extends ProducerEpoch {
  readonly kind: 'enlist'
  readonly id: string
  readonly participants: readonly GroupId[]
}

export interface EndCommand extends ProducerEpoch, WithFreshId {
  readonly kind: 'end'
  readonly isCommit: boolean
  /** Without it, the end raises the epoch. */
  readonly serial?: number | undefined
  readonly receipts?: string | undefined
}

export type ProducerCommand = InitCommand | BeginCommand | EnlistCommand | EndCommand

export type TransactionCommand =
  | ProducerCommand
  /** All participants have applied the marker. */
  | { readonly kind: 'done'; readonly serial: number }
  /** Only advances the time. */
  | { readonly kind: 'tick' }
  /** The log may have lost its end in an unsafe recovery. */
  | { readonly kind: 'recover' }

type FieldsOf<Kind> = Record<Exclude<keyof Extract<TransactionCommand, { kind: Kind }>, 'kind'>, true>

/** The replicated fields of each command, for the list of its feature level. */
export const TRANSACTION_COMMANDS: { readonly [Kind in TransactionCommand['kind']]: FieldsOf<Kind> } = {
  init: { id: true, freshId: true, owner: true, timeoutMs: true, previous: true },
  begin: { id: true, freshId: true, owner: true, participants: true, fingerprint: true },
  enlist: { id: true, producerId: true, epoch: true, participants: true },
  end: {
    id: true,
    producerId: true,
    epoch: true,
    freshId: true,
    isCommit: true,
    serial: true,
    receipts: true,
  },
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
  /** The markers of the previous transaction are on their way. */
  | 'busy'
  | 'not-open'
  /** The command means an earlier transaction. */
  | 'stale'
  | 'key-reused'
  | 'no-room'
  | 'too-many-participants'

export type Verdict = ProducerGrant | RefusalCause
