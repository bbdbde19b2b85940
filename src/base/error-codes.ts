import { ARCHIVE_ERRORS } from './archive-error-codes.ts'
import { permanent, REQUEST_ERRORS, temporary, uncertain } from './request-error-codes.ts'

/** All error codes. This table is apart from SynodError, so that the console's bundle does not contain its texts. */
export const ERRORS = {
  ...REQUEST_ERRORS,
  ...ARCHIVE_ERRORS,
  'producer-fenced': permanent({
    title: 'A newer epoch has fenced this producer',
    cause:
      'A producer with the same `Producer-Id` and a higher `Producer-Epoch` has stored records. After this ' +
      'error, a WebSocket session is closed with 4506.',
    hint: 'Stop this producer. To take over again, restart it with a higher Producer-Epoch and Producer-Seq 0.',
  }),
  'topic-not-found': permanent({
    title: 'The topic does not exist',
    cause: 'No topic has this name, or this broker does not know the topic yet.',
    hint: 'Check the name with GET /v1/topics, or create the topic with PUT.',
  }),
  'partition-not-found': permanent({
    title: 'The topic has no such partition',
    cause: 'The partition number is too high. Partitions are numbered from 0.',
    hint: 'GET /v1/topics/{topic} lists the partitions. PATCH can add more.',
  }),
  'not-found': permanent({
    title: 'The resource does not exist',
    cause: 'The path, broker or operation does not exist.',
    hint: 'See /docs/api or /openapi.yaml for all endpoints. Topics are under /v1/topics.',
  }),
  'record-removed': permanent({
    title: 'The record at this offset was removed',
    cause:
      'Compaction has replaced it with a later record of its key, its key was erased, or its transaction was aborted. ' +
      'The end of a Kafka transaction also takes an offset.',
    hint: 'Read a page from this offset. It begins at the next record.',
  }),
  'search-too-long': permanent({
    title: 'The last matching records are too far back',
    cause:
      'With a selection, `until=-N` scans backwards until it has N matches in each partition. It gives up after about a second, or 256 MiB.',
    hint: 'Read pages with order=newest, which continue at a cursor. To find keys without a scan, turn on `keyIndex`.',
  }),
  'offset-trimmed': permanent({
    title: 'The records at this offset were trimmed',
    cause:
      'Retention or an operator deleted the records at this offset. The broker never skips a gap silently.',
    hint: 'Continue at `logStart` or from=earliest. To keep records longer, raise retentionMs or retentionBytes.',
  }),
  'topic-deleted': permanent({
    title: 'The topic was deleted',
    cause:
      'The topic was deleted during the request, or the cursor belongs to a deleted topic. A new topic with the ' +
      'same name is a different topic.',
    hint: 'Check GET /v1/topics. If the topic was created again, read it with from=earliest.',
  }),
  'history-lost': permanent({
    title: 'Records before the cursor were lost',
    cause: 'A recovery or a restore lost records that the reader has passed. New ones get their offsets.',
    hint: 'Undo what you derived from the lost records, if you must. Then continue at `cursor`, where the surviving records end.',
  }),
  'method-not-allowed': permanent({
    title: 'The method is not allowed',
    cause: 'The path exists, but does not support this method.',
    hint: 'Use one of the methods in the Allow header.',
  }),
  'not-acceptable': permanent({
    title: 'The requested format is not available',
    cause: 'The `Accept` header lists no format in which this page is available.',
    hint: 'Send `Accept: */*` to get the default format.',
  }),
  'request-timeout': temporary({
    title: 'The request arrived too slowly',
    cause: 'The headers took more than 5 s, or the body took more than 30 s or fell below 1 KiB/s after 5 s.',
    hint: 'Send the request again without pauses. On a slow connection, send smaller requests.',
  }),
  'unsupported-media-type': permanent({
    title: 'The content type is not supported',
    cause: 'The endpoint does not accept this content type, or the body is compressed.',
    hint: 'Use the Content-Type given in /docs/api. To store arbitrary bytes as one record, use POST …/records.',
  }),
  'upgrade-required': permanent({
    title: 'This endpoint requires WebSocket',
    cause: 'A plain HTTP request was sent to a WebSocket endpoint.',
    hint: 'Use a WebSocket client such as wscat, or read over plain HTTP with GET …/stream.',
  }),
  'headers-too-large': permanent({
    title: 'The headers are too large',
    cause: 'The request has more than 64 headers, or they exceed 32 KiB.',
    hint:
      'In a browser the cause is usually cookies, which all ports of a host share: clear them, or use another ' +
      'host name (127.0.0.1 instead of localhost). Otherwise shorten the URL or the longest header.',
  }),
  'topic-config-differs': permanent({
    title: 'The topic exists with different settings',
    cause:
      'The topic exists, and the request cannot make it match: a setting is fixed, the change could delete records, or the request only creates.',
    hint: 'See `differences`. Change the topic with PATCH, or choose another name.',
  }),
  'sequence-gap': permanent({
    title: 'The producer skipped a sequence number',
    cause:
      '`Producer-Seq` is not this producer’s next number in the partition: an earlier record is missing, or the ' +
      'request partly overlaps a stored batch. If `expectedSeq` is 0, the partition does not know this epoch. ' +
      'With `Producer-Gaps`, this epoch has already sent other records with the same or a higher number.',
    hint: 'Resend the records, starting at `expectedSeq` (also in Producer-Expected-Seq).',
  }),
  'key-required': permanent({
    title: 'The record has no key',
    cause: 'The topic is compacted: it keeps the latest record of each key, so every record needs one.',
    hint: 'Give the record a key.',
  }),
  'topic-closed': permanent({
    title: 'The topic is closed for writes',
    cause: 'The topic is closed. It can be read, but accepts no new records.',
    hint: 'Reopen the topic with PATCH and {"config":{"closed":false}}.',
  }),
  'topic-read-only': permanent({
    title: 'The topic is being restored',
    cause: 'The topic has an origin. It can be read, but takes only copies until its restore has ended.',
    hint: 'Wait for the restore, or resume it. To keep the topic as it is, PATCH it with {"config":{"origin":null}}.',
  }),
  'topic-restoring': temporary({
    title: 'The restore of the topic has not ended',
    cause:
      'The topic has an origin, so it may still lack records and groups. Workers and erasures must wait until it is whole.',
    hint: 'Retry. If the restore was interrupted, run it again: the setting `origin` of the topic names its backup.',
  }),
  'topic-not-restoring': permanent({
    title: 'The topic takes no copies',
    cause: 'Only a topic that was created with an origin takes copies, and only until that is cleared.',
    hint: 'Restore into a new topic: create it with {"config":{"origin":"my backup"}}.',
  }),
  'not-a-replica': permanent({
    title: 'The broker holds no replica of the partition',
    cause: 'The target of a leader transfer holds no replica of the partition.',
    hint: 'Choose a replica from GET /v1/topics/{topic}, or move a replica to the broker first.',
  }),
  'reassignment-in-progress': permanent({
    title: 'The replicas are already being moved',
    cause: 'Another operation is moving the replicas of this partition or broker.',
    hint: 'Wait for the running operation, or cancel it. GET /v1/operations lists it.',
  }),
  'would-lose-quorum': permanent({
    title: 'A majority or the only copy would be lost',
    cause: 'The change would leave a partition or the metadata without a majority, or without its only copy.',
    hint: 'Bring the missing brokers back first. See GET /v1/brokers or `synod doctor`.',
  }),
  'operation-ended': permanent({
    title: 'The operation has ended',
    cause: 'The operation cannot be cancelled, because it has already ended.',
    hint: 'GET /v1/operations/{id} shows the result. To undo a move, start the reverse move.',
  }),
  'upgrade-unfinished': permanent({
    title: 'The cluster’s upgrade is not finished',
    cause: 'The request needs a higher feature level than the cluster uses.',
    hint: 'Upgrade all brokers, then run: synod cluster upgrade --finish',
  }),
  'offset-mismatch': permanent({
    title: 'The partition does not end at the expected offset',
    cause:
      'The next offset differs from `Expected-Offset`, usually because other records were appended first.',
    hint:
      'Read the new records, and check whether your own earlier attempt is among them. If not, retry with ' +
      '`highWatermark` as Expected-Offset.',
  }),
  'key-changed': permanent({
    title: 'The key does not have the expected value',
    cause:
      'The condition in `If-Match`, `If-None-Match` or `expectedKeyOffset` does not hold. `keyOffset` is the offset of the ' +
      'key’s latest value, or -1 if it has none.',
    hint: 'Read the key again, decide again, and send its new ETag or offset as the condition.',
  }),
  'key-not-found': permanent({
    title: 'The key has no value',
    cause: 'The topic has no record with this key, or the latest one is a tombstone.',
    hint: 'Give it a value with PUT. If another broker has just stored one, read with `consistency=linearizable`.',
  }),
  'key-index-required': permanent({
    title: 'The topic has no key index',
    cause: 'Latest values and conditions on keys need the topic setting `keyIndex`, or compaction.',
    hint: 'Turn it on with PATCH /v1/topics/{topic} {"config":{"keyIndex":true}}.',
  }),
  'key-misplaced': permanent({
    title: 'A key is outside its partition',
    cause:
      'A topic with a key index keeps each key in the partition that its `partitioner` chooses. The request named another ' +
      'partition, or the key has a record in another one from before the topic had the index.',
    hint: 'Leave `partition` out when you produce. For older records, see /docs/latest-values.',
  }),
  'key-index-behind': temporary({
    title: 'The key index is not up to date',
    cause:
      'The broker is still building the index of a partition, or records arrive faster than it can index them.',
    hint: 'Retry. `detail` says how many records the index lacks.',
  }),
  'already-exists': permanent({
    title: 'The resource exists already',
    cause: 'The request has `If-None-Match: *`, so it only creates.',
    hint: 'Choose another name. To change what exists, leave the header out.',
  }),
  'etag-mismatch': permanent({
    title: 'The resource has changed',
    cause: 'The ETag in `If-Match` is not the current ETag of the topic, group, API key or issuer.',
    hint: 'GET the resource again, and send its new ETag as If-Match, including the quotes.',
  }),
  'offset-out-of-range': permanent({
    title: 'The offset is beyond the last record',
    cause:
      'No record has this offset yet. The leader confirmed this, so replica lag is not the cause. If you have ' +
      'read further before, the topic was created again or restored.',
    hint: 'Continue at `highWatermark` or from=latest. Use `wait` to wait for new records.',
  }),
  'record-too-large': permanent({
    title: 'The record is too large',
    cause: 'The record, with its key and headers, exceeds `maxRecordBytes` of the topic or of the broker.',
    hint: 'Split the value, or store it elsewhere and produce its URL.',
  }),
  'schema-mismatch': permanent({
    title: 'The value does not match the schema',
    cause:
      'The topic has a `schema`, and the value of a record breaks it. `errors` names each record and its field.',
    hint: 'Correct the value, or change the schema of the topic.',
  }),
  'batch-too-large': permanent({
    title: 'The request is too large',
    cause: 'The body exceeds 4 MiB (64 KiB for administration), or the batch has more than 1,000 records.',
    hint: 'Send smaller requests. Several concurrent batches are as fast as one large batch.',
  }),
  'invalid-config': permanent({
    title: 'The settings are not valid',
    cause:
      'A setting is out of range, or conflicts with another setting or with the existing topic or group.',
    hint: 'Compare the request with the current settings in GET /v1/topics/{topic}.',
  }),
  'idempotency-key-reused': permanent({
    title: 'The idempotency key was used for another request',
    cause:
      'An earlier request had the same `Idempotency-Key`, but a different body, URL or record headers. `partition` holds its records.',
    hint: 'Use a new Idempotency-Key, such as a UUID, for each request. Reuse a key only for retries.',
  }),
  'not-enough-brokers': permanent({
    title: 'The cluster has too few brokers',
    cause: 'The request needs more replicas than the available brokers can hold.',
    hint: 'Lower replicationFactor, or add brokers. GET /v1/brokers lists the current ones.',
  }),
  'topic-full': temporary({
    title: 'The topic is full',
    cause: 'The partition has reached `retentionBytes`, and the topic has `onFull: reject`.',
    hint: 'Raise retentionBytes, set onFull to "trim", or trim records with `synod topic trim`.',
  }),
  'disk-full': temporary({
    title: 'The disk is full',
    cause: 'The disks that would store the records are nearly full. Stored records remain readable.',
    hint: 'Lower the retention of a topic, add disk space, or add brokers. GET /v1/brokers shows the disks.',
  }),
  'no-leader': temporary({
    title: 'The partition has no leader',
    cause:
      'No leader was found in time. An election takes under a second, so a longer outage means missing brokers.',
    hint: 'Retry shortly. If the error persists, GET …/partitions/{p}/paxos shows the election.',
  }),
  'no-quorum': temporary({
    title: 'The partition has no majority',
    cause:
      'The broker cannot reach a majority of the replicas, so it cannot commit. Committed records remain ' +
      'readable. A reader that waits for more gets this error, and a WebSocket is closed with 4102, ' +
      'because another broker may be better connected.',
    hint: 'Bring the missing brokers back, then retry. See GET /v1/brokers or `synod doctor`.',
  }),
  'not-enough-in-sync': temporary({
    title: 'Too few replicas are in sync',
    cause: 'Fewer than `minInSync` replicas are in sync, or a replica that the request needs is lagging.',
    hint: 'Retry, or lower minInSync. GET …/partitions/{p}/paxos shows which replicas lag.',
  }),
  overloaded: temporary({
    title: 'The broker is overloaded',
    cause:
      'A queue is full, or the caller has used up its share of the `pool`. A WebSocket is closed with 1013.',
    hint: 'Retry with backoff and fewer concurrent requests, or use another broker.',
  }),
  'issuer-unavailable': temporary({
    title: 'The keys of the JWT’s issuer are not available',
    cause:
      'The broker has no key for this JWT, and cannot fetch the keys of its issuer. Keys that it has fetched ' +
      'before stay valid for 24 hours, or until it restarts.',
    hint: 'Retry, or use another broker. An administrator sees the cause with `synod issuer list`.',
  }),
  'rate-limited': temporary({
    title: 'The caller has reached one of its limits',
    cause:
      'The credentials have a limit on requests, bytes or open streams at each broker. `limit` names the one that is used up.',
    hint: 'Wait as long as Retry-After says, then retry. GET /v1/whoami shows your limits.',
  }),
  draining: temporary({
    title: 'The broker is shutting down',
    cause:
      'The broker is shutting down. It closes WebSockets with 1001 after a `goaway` frame, otherwise with 1012.',
    hint: 'Retry on another broker. GET /v1/brokers lists them.',
  }),
  internal: uncertain({
    title: 'The broker had an internal error',
    cause: 'An unexpected error occurred. The broker’s log has the details under the `requestId`.',
    hint: 'Retry reads and idempotent writes. If the error persists, give the requestId to your operator.',
  }),
  'outcome-unknown': uncertain({
    title: 'The request may or may not have taken effect',
    cause:
      'The request was sent to the leader, but no result arrived in time. It may still take effect later. Calls to a consumer group are safe to repeat.',
    hint:
      'Check with GET …/records before you retry. Send an Idempotency-Key from the first attempt on to make ' +
      'retries safe.',
  }),
  'replica-behind': temporary({
    title: 'This replica is behind',
    cause:
      'The replica did not catch up in time with the records that `Read-After`, `from` or `consistency` require.',
    hint: 'Retry, or use another broker. GET /v1/brokers lists them.',
  }),
  'replica-damaged': temporary({
    title: 'This replica is repairing corrupt entries',
    cause: 'The requested entries are corrupt on this broker. It is fetching them from another replica.',
    hint: 'Retry, or use another broker. If the error persists, bring the missing brokers back.',
  }),
  'partition-stopped': permanent({
    title: 'The partition has stopped',
    cause:
      'Because of a bug, the brokers cannot apply an entry in the log of a partition that this request needs. They keep its ' +
      'data, and other partitions still work.',
    hint: 'Tell the operator, who can follow /docs/recovery#a-stopped-partition.',
  }),
  'partial-append': uncertain({
    title: 'Only some partitions stored their records',
    cause:
      'The records went to several partitions, and only some stored their part. Each part is atomic. `results` ' +
      'has a receipt or a problem for each record, in request order.',
    hint:
      'Resend the records that have a problem in `results`. If the request had an Idempotency-Key, resend it ' +
      'unchanged instead.',
  }),
  'group-not-found': permanent({
    title: 'The consumer group does not exist',
    cause:
      'The group was never created, or it was deleted. If `autoCreateGroups` is off, a group must be created before its first use.',
    hint: 'List the groups with GET /v1/groups?topic={topic}, or create this one with PUT.',
  }),
  'group-config-differs': permanent({
    title: 'The consumer group exists with different settings',
    cause:
      'The request names a mode or a setting that the existing group does not have, and cannot change it.',
    hint: 'Leave out what `differences` lists, change the group with PATCH, or use another group name.',
  }),
  'member-fenced': permanent({
    title: 'Another process has taken over this member',
    cause: 'Another process joined the group under the same member name, and now owns its partitions.',
    hint: 'Stop this process, or give each process its own member name.',
  }),
  'too-many-groups': permanent({
    title: 'There are too many consumer groups',
    cause:
      'A topic has at most 1,000 groups, and a shard at most 10,000 with 200,000 positions. Groups never expire.',
    hint: 'Delete the groups that you no longer use. Readers that share no work need no group.',
  }),
  'too-many-members': permanent({
    title: 'The consumer group has too many members',
    cause: 'An ordered group has at most 1,000 members.',
    hint: 'Run fewer members, or use a group in queue mode, which takes any number of workers.',
  }),
  'too-many-partitions': permanent({
    title: 'The caller has reached its limit of partitions',
    cause:
      'The limit `partitions` counts the partitions that the caller has created or added, in all topics that still exist.',
    hint: 'Use fewer partitions, delete topics that you created, or ask an administrator to raise your limit.',
  }),
  'transaction-ended': temporary({
    title: 'The transaction is no longer open',
    cause:
      'The transaction ran into its timeout, or a retry with the same `Idempotency-Key` replaced it. None of its ' +
      'records become visible.',
    hint: 'Send the whole transaction again.',
  }),
  'transactions-disabled': permanent({
    title: 'The topic takes no part in transactions',
    cause:
      'The topic has the setting `transactions: false`, so that no open transaction can delay its readers.',
    hint: 'Produce without a transaction, or allow them with PATCH and {"config":{"transactions":true}}.',
  }),
  'transaction-busy': temporary({
    title: 'The previous transaction is still ending',
    cause:
      'An earlier transaction with the same id or `Idempotency-Key` is decided, but one of its partitions has not ' +
      'confirmed that yet. Or an open transaction acknowledges the same records.',
    hint: 'Retry shortly. If the error persists, `synod doctor` shows which partition has no leader.',
  }),
  'too-many-transactions': temporary({
    title: 'There are too many transactions',
    cause:
      'The caller has used up its share of the room for open transactions, transactional ids and idempotency ' +
      'keys. Or a partition has too many aborted transactions that it has not cleaned up yet.',
    hint: 'Retry later. Put more records into each transaction, and reuse transactional ids.',
  }),
  'schedule-not-found': permanent({
    title: 'The schedule does not exist',
    cause: 'The schedule was never created, it was cancelled, or its record has been appended.',
    hint: 'List the schedules with GET /v1/topics/{topic}/schedules.',
  }),
  'too-many-schedules': permanent({
    title: 'There are too many schedules',
    cause:
      'The topic has a million schedules, or the caller has used up its share of the room for schedules.',
    hint: 'Cancel some, or wait until they are due. Keep large values elsewhere, and schedule only a reference.',
  }),
  'clocks-disagree': temporary({
    title: 'The clocks of the brokers disagree',
    cause:
      'A schedule needs the time, but no majority of the brokers agrees on it. A clock may have jumped, or brokers are down.',
    hint: 'Retry. If this lasts, start the missing brokers, and check their time service (NTP): synod doctor',
  }),
  'delivery-lost': permanent({
    title: 'The worker no longer holds the records',
    cause:
      'A transaction tried to acknowledge records whose lease has ended, or that are already finished. It has stored nothing.',
    hint: 'Drop the outputs, and go on without acknowledging these records. The group delivers unfinished records again.',
  }),
  'record-not-in-group': permanent({
    title: 'The group has no such record',
    cause:
      'No record has this partition and offset, or the selection of the group does not match the record.',
    hint: 'Use the partition and the offset from the receipt of the record, with a group of the same topic.',
  }),
  'record-unchanged': permanent({
    title: 'The action applies to none of the records',
    cause:
      'Each named record is missing, or is in a state that the action does not take. For example, a job finished before it was parked.',
    hint: 'Look up the state of the record. To retry a request whose response was lost, send the same Idempotency-Key both times.',
  }),
  'invalid-delivery': permanent({
    title: 'The delivery is not valid',
    cause:
      'The delivery is corrupt, or belongs to another group. That can be a deleted group with the same name.',
    hint: 'Send the delivery unchanged, to the group that you fetched it from.',
  }),
}

export const ERROR_CODES = Object.keys(ERRORS) as (keyof typeof ERRORS)[]

export function isErrorCode(text: string): text is keyof typeof ERRORS {
  return Object.hasOwn(ERRORS, text)
}
