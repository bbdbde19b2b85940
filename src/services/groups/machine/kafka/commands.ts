// The commands for Kafka's groups, which address a group by its name.
import type { TransactionRef } from '../../../log/port/transaction.ts'
import type {
  ClassicJoin,
  ClassicSync,
  KafkaClaim,
  KafkaCommitted,
  KafkaMemberId,
  KafkaOffset,
  KafkaRejection,
} from '../../port/kafka.ts'
import type { ConsumerBeat, ConsumerState } from '../../port/kafka-consumers.ts'

interface ToName<Kind> {
  readonly kind: Kind
  readonly name: string
}

export interface StoredTopic {
  readonly topicId: string
  /** The topic's partition count. */
  readonly partitions: number
  readonly offsets: readonly KafkaOffset[]
}

/** Kafka's offset commit. It accepts any offset, even one below the current position or beyond the end of the log. */
export interface StoreCommand extends ToName<'store'>, KafkaClaim {
  readonly topics: readonly StoredTopic[]
  readonly mayCreate: boolean
  readonly creator?: number | undefined
  /** If set, the offsets are staged until this transaction's marker. */
  readonly transaction?: TransactionRef | undefined
}

export interface UnstoreCommand extends ToName<'unstore'> {
  readonly topics: readonly { readonly topicId: string; readonly partitions: readonly number[] }[]
}

export interface BeatCommand extends ToName<'consumerBeat'>, ConsumerBeat {
  /** The topics whose ordered groups the member joins. */
  readonly topics: readonly Omit<StoredTopic, 'offsets'>[]
}

export interface ConsumerLeaveCommand extends ToName<'consumerLeave'>, KafkaMemberId {
  /** The serial number that the member got when it joined. If given, the command does not remove a member that has joined again. */
  readonly id?: number | undefined
  readonly mayReturn?: boolean | undefined
}

export interface ConfigureCommand extends ToName<'configureKafkaGroup'> {
  readonly changes: Readonly<Record<string, string | null>>
}

export type KafkaCommand =
  | BeatCommand
  | ConsumerLeaveCommand
  | ConfigureCommand
  | StoreCommand
  | UnstoreCommand
  | (ToName<'classicJoin'> & ClassicJoin)
  | (ToName<'classicSync'> & ClassicSync)
  | (ToName<'classicLeave'> & { readonly members: readonly KafkaMemberId[] })
  | (ToName<'deleteKafkaGroup'> & { readonly groups: readonly number[] })

type Done = Record<never, never>

export interface KafkaResults {
  store: KafkaCommitted | KafkaRejection
  unstore: { readonly subscribed: readonly string[] } | KafkaRejection
  classicJoin: Done | KafkaRejection
  classicSync: Done | KafkaRejection
  classicLeave: { readonly answers: readonly (KafkaRejection | null)[] }
  consumerBeat: ConsumerState | KafkaRejection
  consumerLeave: Done | KafkaRejection
  configureKafkaGroup: Done
  deleteKafkaGroup: Done | KafkaRejection
}

const KINDS: Readonly<Record<KafkaCommand['kind'], true>> = {
  store: true,
  unstore: true,
  classicJoin: true,
  classicSync: true,
  classicLeave: true,
  consumerBeat: true,
  consumerLeave: true,
  configureKafkaGroup: true,
  deleteKafkaGroup: true,
}

export function isKafkaCommand(command: { readonly kind: string }): command is KafkaCommand {
  return Object.hasOwn(KINDS, command.kind)
}
