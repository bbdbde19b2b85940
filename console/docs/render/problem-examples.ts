import type { ErrorCode, ErrorFacts } from '../../../src/base/errors.ts'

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

/** For each error code, an example request that causes it. The page of a code that is missing here shows a generic request. */
export const EXAMPLES: Readonly<Partial<Record<ErrorCode, Example>>> = {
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
  'invalid-cursor': ['', `${RECORDS}?from=cursor:abc`, "'abc' is not a valid cursor."],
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
  'topic-deleted': ['', `${RECORDS}?from=cursor:…`, 'The cursor belongs to a different topic.'],
  'history-lost': [
    '',
    `${RECORDS}?from=cursor:…`,
    "Partition 0 of 'orders' has lost its records from offset 17 on.",
  ],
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
    `-X PUT -d '{"partitions":2}'`,
    ORDERS,
    "Topic 'orders' exists with different settings.",
    { differences: [{ field: 'partitions', asked: 2, actual: 3 }] },
  ],
  'sequence-gap': [PRODUCER, RECORDS, 'The next Producer-Seq is 5.', { expectedSeq: 5 }],
  'topic-closed': [...PRODUCE, "Topic 'orders' is closed."],
  'topic-read-only': [
    ...PRODUCE,
    "Topic 'orders' is being restored from a backup, and accepts no other records.",
  ],
  'topic-restoring': ['-X POST', `${ORDERS}/groups/mailer/fetch`, "Topic 'orders' is still being restored."],
  'topic-not-restoring': [
    '-X POST',
    `${ORDERS}/partitions/0/copy`,
    "Topic 'orders' has no origin, so it takes no copies.",
  ],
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
  'already-exists': [`-X PUT -H 'If-None-Match: *'`, ORDERS, "The topic 'orders' exists already."],
  'etag-mismatch': [`-X DELETE -H 'If-Match: "5f3a9c01d2e47b68-3"'`, ORDERS, "Topic 'orders' has changed."],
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
  'schema-mismatch': [
    `-d '{"total":"12"}'`,
    RECORDS,
    "The record does not match the schema of topic 'orders': /total must be number.",
    { errors: [{ pointer: '/total', code: 'type', detail: 'must be number' }] },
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
  'partition-stopped': [
    '',
    `${PAGE}?from=17`,
    'Partition orders/0 has stopped, because the brokers cannot apply an entry of its log.',
  ],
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
  'archive-not-ready': [
    `-X PATCH -d '{"config":{"archive":true}}'`,
    ORDERS,
    'Broker 2 has no archive target.',
  ],
  'archive-in-use': [
    `-X PATCH -d '{"config":{"archive":false}}'`,
    ORDERS,
    "Topic 'orders' has records in the archive.",
  ],
  'archive-unavailable': [
    '',
    `${PAGE}?from=0`,
    'The archive has not returned the records within 3500 ms.',
    { retryAfterMs: 1_000 },
  ],
  'archive-damaged': [
    '',
    `${PAGE}?from=0`,
    'The archived file 0000000000000000-7-5d41402a.parquet, with the offsets 0 to 1199, is missing.',
    { nextOffset: 1_200 },
  ],
  'invalid-delivery': ['-X POST', `${GROUP}/next?done=17`, "'17' is not a delivery of the group 'mailer'."],
}
