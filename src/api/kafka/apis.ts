import { ADMIN_APIS } from './admin/index.ts'
import { apiVersions } from './cluster/api-versions.ts'
import { METADATA_APIS } from './cluster/metadata.ts'
import type { KafkaApi } from './handler.ts'
import { TRANSACTION_APIS } from './transactions/transaction-apis.ts'
import { RECORD_APIS } from './records/record-apis.ts'

/** Every API that a broker serves. */
// oxfmt-ignore
export const KAFKA_APIS: readonly KafkaApi[] = [
  apiVersions(() => KAFKA_APIS),
  ...METADATA_APIS,
  ...ADMIN_APIS,
  ...TRANSACTION_APIS,
  ...RECORD_APIS,
]
