import type { ErrorCode, ErrorFacts } from '../../../../base/errors.ts'

/** The explanation on each code's page. The advice on that page is the code's hint in problem.ts. */
export const CAUSES: Readonly<Record<ErrorCode, string>> = {
  'malformed-request': 'The request is not valid HTTP/1.1, or its path is not percent-encoded UTF-8.',
  'malformed-json': 'The body is not JSON, is not UTF-8, or has a value nested more than 32 levels deep.',
  'unknown-field':
    'The body has a field that the endpoint does not know. Ignoring it would hide a misspelled option.',
  'invalid-field': 'A field of the body has the wrong type or is out of range.',
  'unknown-parameter': 'The query has a parameter that the endpoint does not know.',
  'invalid-parameter': 'A query parameter, path parameter or header has an invalid value.',
  'invalid-offset':
    'The value of `from`, `until` or `at` is not a position. A guess could silently skip or repeat records.',
  'invalid-cursor':
    'The cursor or page token is corrupt or truncated, or does not cover a requested partition.',
  unauthenticated:
    'The request has no credentials, or they are mistyped, revoked or from another cluster. A cluster asks for ' +
    'credentials once it has a key, or if other machines can reach it.',
  'token-expired': 'The token was valid, but its time is over.',
  forbidden:
    'The credentials are valid, but lack the grants in `scope`. The response is the same whether or not the ' +
    'topic exists.',
  'origin-not-allowed':
    'The request came from a web page whose origin is not allowed. Or a page tried to load it as a script, a ' +
    'style or a frame. Or it has an unknown Host header, as in a DNS rebinding attack, and came from a browser or ' +
    'over the loopback interface (for example from a local proxy).',
  'producer-fenced':
    'A producer with the same `Producer-Id` and a higher `Producer-Epoch` has stored records. After this ' +
    'error, a WebSocket session is closed with 4506.',
  'topic-not-found': 'No topic has this name, or this broker does not know the topic yet.',
  'partition-not-found': 'The partition number is too high. Partitions are numbered from 0.',
  'not-found': 'The path, broker or operation does not exist.',
  'offset-trimmed':
    'Retention or an operator deleted the records at this offset. The broker never skips a gap silently.',
  'topic-deleted':
    'The topic was deleted during the request, or the cursor belongs to a deleted topic. A new topic with the ' +
    'same name is a different topic.',
  'method-not-allowed': 'The path exists, but does not support this method.',
  'not-acceptable': 'The `Accept` header lists no format in which this page is available.',
  'request-timeout':
    'The headers took more than 5 s, or the body took more than 30 s or fell below 1 KiB/s after 5 s.',
  'unsupported-media-type': 'The endpoint does not accept this content type, or the body is compressed.',
  'upgrade-required': 'A plain HTTP request was sent to a WebSocket endpoint.',
  'headers-too-large': 'The request has more than 64 headers, or they exceed 32 KiB.',
  'topic-config-differs': 'A topic with this name already exists and does not match the request.',
  'sequence-gap':
    '`Producer-Seq` is not this producer’s next number in the partition: an earlier record is missing, or the ' +
    'request partly overlaps a stored batch. If `expectedSeq` is 0, the partition does not know this epoch. ' +
    'With `Producer-Gaps`, this epoch has already sent other records with the same or a higher number.',
  'topic-closed': 'The topic is closed. It can be read, but accepts no new records.',
  'not-a-replica': 'The target of a leader transfer holds no replica of the partition.',
  'reassignment-in-progress': 'Another operation is moving the replicas of this partition or broker.',
  'would-lose-quorum':
    'The change would leave a partition or the metadata without a majority, or without its only copy.',
  'operation-ended': 'The operation cannot be cancelled, because it has already ended.',
  'upgrade-unfinished': 'The request needs a higher feature level than the cluster uses.',
  'offset-mismatch':
    'The next offset differs from `Expected-Offset`, usually because other records were appended first.',
  'etag-mismatch': 'The ETag in `If-Match` is not the current ETag of the topic, group, key or issuer.',
  'offset-out-of-range':
    'No record has this offset yet. The leader confirmed this, so replica lag is not the cause. If you have ' +
    'read further before, the topic was created again or restored.',
  'record-too-large':
    'The record, with its key and headers, exceeds `recordBytesMax` of the topic or of the broker.',
  'batch-too-large':
    'The body exceeds 4 MiB (64 KiB for administration), or the batch has more than 1,000 records.',
  'invalid-config':
    'A setting is out of range, or conflicts with another setting or with the existing topic or group.',
  'idempotency-key-reused':
    'An earlier request had the same `Idempotency-Key`, but a different body, URL or record headers. `partition` holds its records.',
  'not-enough-brokers': 'The request needs more replicas than the available brokers can hold.',
  'topic-full': 'The partition has reached `retentionBytes`, and the topic has `onFull: reject`.',
  'disk-full': 'The disks that would store the records are nearly full. Stored records remain readable.',
  'no-leader':
    'No leader was found in time. An election takes under a second, so a longer outage means missing brokers.',
  'no-quorum':
    'The broker cannot reach a majority of the replicas, so it cannot commit. Committed records remain ' +
    'readable. A WebSocket that cannot read for 30 s for lack of a leader or a majority is closed with 4102, ' +
    'because another broker may be better connected.',
  'not-enough-in-sync':
    'Fewer than `minInSync` replicas are in sync, or a replica that the request needs is lagging.',
  overloaded:
    'A queue is full, or the caller has used up its share of the `pool`. A WebSocket is closed with 1013.',
  draining:
    'The broker is shutting down. It closes WebSockets with 1001 after a `goaway` frame, otherwise with 1012.',
  internal: 'An unexpected error occurred. The broker’s log has the details under the `requestId`.',
  'outcome-unknown':
    'The request was sent to the leader, but no result arrived in time. It may still take effect later. Calls to a consumer group are safe to repeat.',
  'issuer-unavailable':
    'The broker has no key for this JWT, and cannot fetch the keys of its issuer. Keys that it has fetched ' +
    'before stay valid for 24 hours, or until it restarts.',
  'replica-behind':
    'The replica did not catch up in time with the records that `Read-After`, `from` or `consistency` require.',
  'replica-damaged':
    'The requested entries are corrupt on this broker. It is fetching them from another replica.',
  'partial-append':
    'The records went to several partitions, and only some stored their part. Each part is atomic. `results` ' +
    'has a receipt or a problem for each record, in request order.',
  'group-not-found':
    'The group was never created, or it was deleted. If `autoCreateGroups` is off, a group must be created before its first use.',
  'group-config-differs': 'The request names a mode or a setting that the existing group does not have.',
  'member-fenced':
    'Another process joined the group under the same member name, and now owns its partitions.',
  'too-many-groups': 'A topic has at most 1,000 groups, and a shard at most 10,000. Groups never expire.',
  'too-many-members': 'An ordered group has at most 1,000 members.',
  'too-many-partitions':
    'The limit `partitions` counts the partitions that the caller has created or added, in all topics that still exist.',
  'rate-limited':
    'The credentials have a limit on requests, bytes or open streams at each broker. `limit` names the one that is used up.',
  'invalid-delivery':
    'The delivery is corrupt, or belongs to another group. That can be a deleted group with the same name.',
}

type Example = readonly [curlOptions: string, target: string, detail: string, facts?: ErrorFacts]

const ORDERS = '/v1/topics/orders'
const RECORDS = `${ORDERS}/records`
const BATCHES = `${ORDERS}/batches`
const PAGE = `${ORDERS}/partitions/0/records`
const GROUP = '/v1/topics/orders/groups/mailer'
const MEMBER = '/v1/topics/orders/subscribe?group=billing&member=a'
const PRODUCE = ['-d hello', RECORDS] as const
const PRODUCER = "-H 'Producer-Id: p' -H 'Producer-Epoch: 1' -H 'Producer-Seq: 7' -d hello"

const fieldError = (pointer: string, code: ErrorCode, detail: string) =>
  [detail, { errors: [{ pointer, code, detail }] }] as const

/** For each code, a request that can fail with it. */
export const EXAMPLES: Readonly<Record<ErrorCode, Example>> = {
  'malformed-request': ['', '/v1/topics/%ZZ', "'%ZZ' is not percent-encoded UTF-8."],
  'malformed-json': [
    `-d '{"records":['`,
    BATCHES,
    'The body is not valid JSON: Unexpected end of JSON input.',
  ],
  'unknown-field': [
    `-d '{"records":[{"txt":"hello"}]}'`,
    BATCHES,
    ...fieldError('/records/0/txt', 'unknown-field', "There is no field 'txt' here."),
  ],
  'invalid-field': [
    `-d '{"records":[]}'`,
    BATCHES,
    ...fieldError('/records', 'invalid-field', '`records` is empty.'),
  ],
  'unknown-parameter': ['', `${PAGE}?form=earliest`, "There is no parameter 'form' here."],
  'invalid-parameter': ['', `${PAGE}?limit=many`, "'many' is not a valid value for 'limit'."],
  'invalid-offset': ['', `${PAGE}?from=yesterday`, "'yesterday' is not a valid start position."],
  'invalid-cursor': ['', `${RECORDS}?cursor=abc`, "'abc' is not a valid cursor."],
  'origin-not-allowed': [
    "-H 'Origin: https://example.com'",
    '/v1/topics',
    "The origin 'https://example.com' is not allowed.",
  ],
  'producer-fenced': [PRODUCER, RECORDS, 'A producer with epoch 2 has taken over.', { currentEpoch: 2 }],
  'topic-not-found': ['', '/v1/topics/ordres', "There is no topic 'ordres'."],
  'partition-not-found': ['', `${ORDERS}/partitions/9/records`, "Topic 'orders' has no partition 9."],
  'not-found': ['', '/v2/topics', "There is nothing at '/v2/topics'."],
  'offset-trimmed': [
    '',
    `${PAGE}?from=0`,
    'The records before offset 1200 were trimmed.',
    { logStart: 1_200 },
  ],
  'topic-deleted': ['', `${RECORDS}?cursor=…`, 'The cursor belongs to a different topic.'],
  'method-not-allowed': [
    '-X DELETE',
    BATCHES,
    `'${BATCHES}' does not support DELETE.`,
    { allow: ['POST', 'OPTIONS'] },
  ],
  'not-acceptable': ["-H 'Accept: image/png'", '/problems', "This page is not available as 'image/png'."],
  'request-timeout': ['-X POST -T -', RECORDS, 'The body timed out: 0 bytes arrived in 5400 ms.'],
  'unsupported-media-type': [
    "-H 'Content-Type: text/csv' -d a,b",
    BATCHES,
    "The content type 'text/csv' is not supported.",
  ],
  'upgrade-required': ['', '/v1/ws', 'This is a WebSocket endpoint, but the request is plain HTTP.'],
  'headers-too-large': ['-H "X-Long: $(seq -s, 8000)"', '/', 'The headers exceed 32 KiB.'],
  'topic-config-differs': [
    `-X PUT -d '{"partitions":6}'`,
    ORDERS,
    "Topic 'orders' exists with different settings.",
    { differences: [{ field: 'partitions', wanted: 6, actual: 3 }] },
  ],
  'sequence-gap': [PRODUCER, RECORDS, 'The next Producer-Seq is 5.', { expectedSeq: 5 }],
  'topic-closed': [...PRODUCE, "Topic 'orders' is closed."],
  'not-a-replica': [
    `-d '{"broker":"4"}'`,
    `${ORDERS}/partitions/0/leader`,
    'Broker 4 holds no replica of partition 0.',
  ],
  'reassignment-in-progress': [
    '-X POST',
    '/v1/brokers/2/drain',
    'Operation op7 is already moving the replicas of broker 2.',
  ],
  'would-lose-quorum': [
    '-X DELETE',
    '/v1/brokers/2?force=true',
    'Partition 0 of orders would have no majority without broker 2.',
  ],
  'operation-ended': ['-X POST', '/v1/operations/op7/cancel', 'Operation op7 is done.'],
  'upgrade-unfinished': ['-X POST', '/v1/cluster/upgrade', 'Broker 3 does not support feature level 2.'],
  'offset-mismatch': [
    "-H 'Expected-Offset: 41' -d hello",
    `${RECORDS}?partition=0`,
    'The next offset is 42.',
    { highWatermark: 42 },
  ],
  'etag-mismatch': [`-X DELETE -H 'If-Match: "t1-3"'`, ORDERS, "Topic 'orders' has changed."],
  'offset-out-of-range': [
    '',
    `${PAGE}?from=5000`,
    'Offset 5000 is beyond the end at 42.',
    { highWatermark: 42 },
  ],
  'record-too-large': [
    '--data-binary @video.mp4',
    RECORDS,
    'The body is larger than 1048576 bytes.',
    { bytesMax: 1_048_576 },
  ],
  'batch-too-large': ['-d @too-many.json', BATCHES, 'The batch has 1001 records.'],
  'invalid-config': [
    `-X PATCH -d '{"partitions":1}'`,
    ORDERS,
    'The topic has 3 partitions and cannot shrink.',
  ],
  'idempotency-key-reused': [
    "-H 'Idempotency-Key: 1' -d other",
    RECORDS,
    'This Idempotency-Key was used with a different body.',
  ],
  'not-enough-brokers': [
    `-X PUT -d '{"replicationFactor":5}'`,
    ORDERS,
    'There are 3 brokers for 5 replicas.',
  ],
  'topic-full': [...PRODUCE, 'Partition 0 of orders is full.'],
  'disk-full': [...PRODUCE, 'The disk of broker 1 is full.'],
  'no-leader': [...PRODUCE, 'Partition 0 of orders has no leader.'],
  'no-quorum': [...PRODUCE, 'No majority of partition 0 of orders is reachable.'],
  'not-enough-in-sync': [...PRODUCE, '2 of 3 replicas are in sync.'],
  overloaded: [...PRODUCE, 'All 67108864 bytes for request bodies are in use.'],
  draining: [...PRODUCE, 'This broker is shutting down.'],
  internal: [...PRODUCE, 'The broker failed to process this request.'],
  'outcome-unknown': [...PRODUCE, 'Partition 0 did not respond within 6000 ms.'],
  'issuer-unavailable': ['-H @jwt.header', RECORDS, 'This broker cannot fetch the keys of the JWT’s issuer.'],
  'replica-behind': ["-H 'Read-After: 0@41'", PAGE, 'This replica has committed up to offset 38.'],
  'replica-damaged': ['', `${PAGE}?from=17`, 'Offset 17 of partition 0 is damaged on this broker.'],
  'partial-append': [
    '-d @records.json',
    BATCHES,
    '1 of 2 partitions did not store their part.',
    {
      results: [
        {
          topic: 'orders',
          partition: 0,
          offset: 41,
          timestamp: '2026-01-31T12:00:00.000Z',
          duplicate: false,
        },
        { problem: { code: 'no-leader', status: 503 } },
      ],
    },
  ],
  unauthenticated: [...PRODUCE, 'The request needs credentials, but has none.', { scope: 'produce:orders' }],
  'token-expired': ['-H @token.header', RECORDS, 'The token expired at 2026-01-31T12:00:00.000Z.'],
  forbidden: [
    '-H @key.header',
    RECORDS,
    "The request needs the grant read:orders, which 'shop' does not have.",
    { scope: 'read:orders' },
  ],
  'group-not-found': ['', GROUP, "The topic 'orders' has no group 'mailer'."],
  'group-config-differs': [
    `-X PUT -d '{"mode":"ordered"}'`,
    GROUP,
    "The group 'mailer' exists with mode: queue, not ordered.",
    { differences: [{ field: 'mode', asked: 'ordered', actual: 'queue' }] },
  ],
  'member-fenced': ['', MEMBER, "Another process joined the group 'billing' as 'a'."],
  'too-many-groups': ['-X PUT', GROUP, "The topic 'orders' already has 1000 groups."],
  'too-many-members': ['', MEMBER, "The group 'billing' already has 1000 members."],
  'too-many-partitions': [
    `-X PUT -H @key.header -d '{"partitions":8}'`,
    '/v1/topics/orders',
    'The request needs 8 new partitions, but the caller already has 15 of at most 20.',
  ],
  'rate-limited': [
    '-H @key.header',
    RECORDS,
    "'shop' has reached its limit of 100 requests per second.",
    { limit: 'requestsPerSecond', retryAfterMs: 10 },
  ],
  'invalid-delivery': ['-X POST', `${GROUP}/next?done=17`, "'17' is not a delivery of the group 'mailer'."],
}
