import { CONFIG_APIS } from './admin/configs.ts'
import { REPLICA_APIS } from './admin/replicas.ts'
import { SECURITY_APIS } from './admin/security.ts'
import { STATUS_APIS } from './admin/status.ts'
import { TOPIC_APIS } from './admin/topics.ts'
import { apiVersions } from './cluster/api-versions.ts'
import { METADATA_APIS } from './cluster/metadata.ts'
import { CLASSIC_APIS } from './groups/classic.ts'
import { CONSUMER_APIS } from './groups/consumers.ts'
import { GROUP_ADMIN_APIS } from './groups/group-admin.ts'
import { OFFSET_COMMIT_APIS } from './groups/offset-commit.ts'
import { offsetFetch } from './groups/offset-fetch.ts'
import type { KafkaApi } from './handler.ts'
import { fetchRecords } from './records/fetch.ts'
import { deleteRecords, listOffsets, offsetForLeaderEpoch } from './records/log-offsets.ts'
import { produceRecords } from './records/produce.ts'
import { SASL_APIS } from './sasl/login.ts'
import { SHARE_APIS } from './share/share-groups.ts'
import { addOffsetsToTxn, txnOffsetCommit } from './transactions/offsets.ts'
import { addPartitionsToTxn, describeProducers } from './transactions/partitions.ts'
import { endTxn, initProducerId } from './transactions/producers.ts'
import { describeTransactions, listTransactions } from './transactions/reports.ts'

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
  ...TOPIC_APIS,
  ...CONFIG_APIS,
  ...REPLICA_APIS,
  ...STATUS_APIS,
  ...SECURITY_APIS,
  ...SASL_APIS,
  initProducerId,
  addPartitionsToTxn,
  addOffsetsToTxn,
  txnOffsetCommit,
  describeProducers,
  endTxn,
  describeTransactions,
  listTransactions,
  produceRecords,
  fetchRecords,
  listOffsets,
  offsetForLeaderEpoch,
  deleteRecords,
]
