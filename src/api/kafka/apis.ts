import { ADMIN_APIS } from './admin/index.ts'
import { apiVersions } from './cluster/api-versions.ts'
import { METADATA_APIS } from './cluster/metadata.ts'
import { CLASSIC_APIS } from './groups/classic.ts'
import { CONSUMER_APIS } from './groups/consumers.ts'
import { GROUP_ADMIN_APIS } from './groups/group-admin.ts'
import { OFFSET_COMMIT_APIS } from './groups/offset-commit.ts'
import { offsetFetch } from './groups/offset-fetch.ts'
import type { KafkaApi } from './handler.ts'
import { SASL_APIS } from './sasl/login.ts'
import { SHARE_APIS } from './share/share-groups.ts'
import { TRANSACTION_APIS } from './transactions/transaction-apis.ts'
import { RECORD_APIS } from './records/record-apis.ts'

/** Every API that a broker serves. */
// oxfmt-ignore
export const KAFKA_APIS: readonly KafkaApi[] = [
  apiVersions(() => KAFKA_APIS),
  ...METADATA_APIS,
  ...GROUP_ADMIN_APIS,
  ...CLASSIC_APIS,
  ...OFFSET_COMMIT_APIS,
  offsetFetch,
  ...CONSUMER_APIS,
  ...SHARE_APIS,
  ...ADMIN_APIS,
  ...SASL_APIS,
  ...TRANSACTION_APIS,
  ...RECORD_APIS,
]
