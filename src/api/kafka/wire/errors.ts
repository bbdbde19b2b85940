import { messageWithHint, SynodError, type ErrorCode } from '../../../base/errors.ts'
import { Refusal } from '../../../services/access/requirements.ts'
import { KAFKA_ERROR, type KafkaErrorName } from './error-names.ts'

export { KAFKA_ERROR }

/** The error fields to spread into a response. Versions without a message leave that out. */
export interface KafkaFailure {
  readonly errorCode: number
  readonly errorMessage: string
}

/** An error that only Kafka's protocol has. */
export class KafkaError extends Error {
  override readonly name = 'KafkaError'
  readonly code: KafkaErrorName

  constructor(code: KafkaErrorName, detail: string) {
    super(detail)
    this.code = code
  }
}

/** The category of an API, which selects its error codes. Clients retry only the errors that they expect there, and give up at any other. */
export type ErrorScope = keyof typeof BY_SCOPE

const AT_COORDINATOR = {
  unavailable: 'COORDINATOR_NOT_AVAILABLE',
  busy: 'COORDINATOR_LOAD_IN_PROGRESS',
  'unknown-outcome': 'COORDINATOR_NOT_AVAILABLE',
} as const
const AT_CONTROLLER = {
  unavailable: 'REQUEST_TIMED_OUT',
  busy: 'REQUEST_TIMED_OUT',
  'unknown-outcome': 'REQUEST_TIMED_OUT',
} as const

/** The Kafka code of each kind of error, by API category. The code for an unknown outcome must never imply that nothing was stored. */
const BY_SCOPE = {
  partition: {
    denied: 'TOPIC_AUTHORIZATION_FAILED',
    unavailable: 'NOT_LEADER_OR_FOLLOWER',
    busy: 'NOT_LEADER_OR_FOLLOWER',
    'unknown-outcome': 'REQUEST_TIMED_OUT',
  },
  topic: { denied: 'TOPIC_AUTHORIZATION_FAILED', ...AT_CONTROLLER },
  cluster: { denied: 'CLUSTER_AUTHORIZATION_FAILED', ...AT_CONTROLLER },
  group: { denied: 'GROUP_AUTHORIZATION_FAILED', ...AT_COORDINATOR },
  transaction: { denied: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED', ...AT_COORDINATOR },
} as const satisfies Record<string, Record<string, KafkaErrorName>>

const BY_CODE: Record<ErrorCode, KafkaErrorName | keyof (typeof BY_SCOPE)[ErrorScope]> = {
  'malformed-request': 'INVALID_REQUEST',
  'malformed-json': 'INVALID_REQUEST',
  'unknown-field': 'INVALID_REQUEST',
  'invalid-field': 'INVALID_REQUEST',
  'unknown-parameter': 'INVALID_REQUEST',
  'invalid-parameter': 'INVALID_REQUEST',
  'invalid-cursor': 'INVALID_REQUEST',
  'invalid-copy': 'INVALID_REQUEST',
  'topic-not-restoring': 'INVALID_REQUEST',
  'origin-not-allowed': 'INVALID_REQUEST',
  'method-not-allowed': 'INVALID_REQUEST',
  'not-acceptable': 'INVALID_REQUEST',
  'unsupported-media-type': 'INVALID_REQUEST',
  'upgrade-required': 'INVALID_REQUEST',
  'headers-too-large': 'INVALID_REQUEST',
  'search-too-long': 'INVALID_REQUEST',
  'idempotency-key-reused': 'INVALID_REQUEST',
  'already-exists': 'INVALID_REQUEST',
  'etag-mismatch': 'INVALID_REQUEST',
  'key-changed': 'INVALID_REQUEST',
  'key-index-required': 'INVALID_REQUEST',
  'offset-mismatch': 'INVALID_REQUEST',
  'would-lose-quorum': 'INVALID_REQUEST',
  unauthenticated: 'denied',
  'token-expired': 'denied',
  forbidden: 'denied',
  'no-leader': 'unavailable',
  'no-quorum': 'unavailable',
  draining: 'unavailable',
  'replica-behind': 'unavailable',
  'replica-damaged': 'unavailable',
  'archive-not-ready': 'INVALID_CONFIG',
  'archive-in-use': 'INVALID_CONFIG',
  'archive-unavailable': 'KAFKA_STORAGE_ERROR',
  'archive-damaged': 'KAFKA_STORAGE_ERROR',
  'partition-stopped': 'unavailable',
  'key-index-behind': 'unavailable',
  'issuer-unavailable': 'unavailable',
  overloaded: 'busy',
  'rate-limited': 'busy',
  'request-timeout': 'busy',
  'outcome-unknown': 'unknown-outcome',
  'partial-append': 'unknown-outcome',
  internal: 'UNKNOWN_SERVER_ERROR',
  'invalid-offset': 'OFFSET_OUT_OF_RANGE',
  'offset-trimmed': 'OFFSET_OUT_OF_RANGE',
  'offset-out-of-range': 'OFFSET_OUT_OF_RANGE',
  'topic-not-found': 'UNKNOWN_TOPIC_OR_PARTITION',
  'partition-not-found': 'UNKNOWN_TOPIC_OR_PARTITION',
  'history-lost': 'OFFSET_OUT_OF_RANGE',
  'topic-deleted': 'UNKNOWN_TOPIC_OR_PARTITION',
  'not-found': 'RESOURCE_NOT_FOUND',
  'record-removed': 'RESOURCE_NOT_FOUND',
  'key-not-found': 'RESOURCE_NOT_FOUND',
  'producer-fenced': 'INVALID_PRODUCER_EPOCH',
  'sequence-gap': 'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'key-required': 'INVALID_RECORD',
  'schema-mismatch': 'INVALID_RECORD',
  'key-misplaced': 'INVALID_RECORD',
  'record-too-large': 'MESSAGE_TOO_LARGE',
  'batch-too-large': 'MESSAGE_TOO_LARGE',
  'topic-closed': 'POLICY_VIOLATION',
  'topic-read-only': 'POLICY_VIOLATION',
  'topic-restoring': 'busy',
  'too-many-groups': 'POLICY_VIOLATION',
  'too-many-partitions': 'POLICY_VIOLATION',
  'topic-full': 'KAFKA_STORAGE_ERROR',
  'disk-full': 'KAFKA_STORAGE_ERROR',
  'not-enough-in-sync': 'NOT_ENOUGH_REPLICAS',
  'topic-config-differs': 'TOPIC_ALREADY_EXISTS',
  'invalid-config': 'INVALID_CONFIG',
  'not-enough-brokers': 'INVALID_REPLICATION_FACTOR',
  'not-a-replica': 'INVALID_REPLICA_ASSIGNMENT',
  'reassignment-in-progress': 'REASSIGNMENT_IN_PROGRESS',
  'operation-ended': 'NO_REASSIGNMENT_IN_PROGRESS',
  'upgrade-unfinished': 'UNSUPPORTED_VERSION',
  'group-not-found': 'GROUP_ID_NOT_FOUND',
  'group-config-differs': 'INCONSISTENT_GROUP_PROTOCOL',
  'record-not-in-group': 'INVALID_REQUEST',
  'record-unchanged': 'INVALID_REQUEST',
  'member-fenced': 'UNKNOWN_MEMBER_ID',
  'too-many-members': 'GROUP_MAX_SIZE_REACHED',
  'transaction-ended': 'INVALID_TXN_STATE',
  'transactions-disabled': 'POLICY_VIOLATION',
  'transaction-busy': 'CONCURRENT_TRANSACTIONS',
  'too-many-transactions': 'unavailable',
  'invalid-delivery': 'INVALID_RECORD_STATE',
  'schedule-not-found': 'INVALID_REQUEST',
  'too-many-schedules': 'INVALID_REQUEST',
  'clocks-disagree': 'INVALID_REQUEST',
  'delivery-lost': 'INVALID_RECORD_STATE',
}

const MESSAGE_LENGTH_MAX = 2_000

export function kafkaFailureOf(error: unknown, scope: ErrorScope): KafkaFailure {
  if (error instanceof KafkaError) return failure(error.code, error.message)
  if (!(error instanceof SynodError))
    return failure('UNKNOWN_SERVER_ERROR', 'The broker failed unexpectedly. Its log has the cause.')
  return failure(nameOf(error, scope), messageWithHint(error))
}

function nameOf(error: SynodError, scope: ErrorScope): KafkaErrorName {
  // If only a topic grant is missing, report a topic authorization error, even in a group or transaction API.
  const lacksOnlyTopic = error instanceof Refusal && /^(?:read|produce):\S*$/.test(error.missing.join(' '))
  if (lacksOnlyTopic) return 'TOPIC_AUTHORIZATION_FAILED'
  const isAtCoordinator = scope === 'group' || scope === 'transaction'
  const name = isAtCoordinator && error.code === 'not-enough-in-sync' ? 'unavailable' : BY_CODE[error.code]
  const scoped: Record<string, KafkaErrorName> = BY_SCOPE[scope]
  return scoped[name] ?? (name as KafkaErrorName)
}

function failure(name: KafkaErrorName, message: string): KafkaFailure {
  return { errorCode: KAFKA_ERROR[name], errorMessage: message.slice(0, MESSAGE_LENGTH_MAX) }
}
