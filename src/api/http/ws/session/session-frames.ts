import { z } from '@hono/zod-openapi'

import { BATCH_RECORDS_MAX } from '../../../service/produce/record-limits.ts'
import {
  acksSchema,
  bounded,
  count,
  cursorText,
  endReasonSchema,
  fixedUntilSchema,
  olderMayExist,
  partitionNumber,
  problemSchema,
  producerIdSchema,
  receiptSchema,
  recordInputSchema,
  recordSchema,
  selectionSchema,
  topicNameSchema,
} from '../../api/schemas.ts'
import { afterSchema, feedEventSchema, FEEDS, type FeedName } from '../../feeds/feeds.ts'
import { slotSchema } from '../../feeds/paxos-feed.ts'
import { topicPatternSchema } from '../../feeds/topics-feed.ts'
import { id, sid } from './frame-ids.ts'
import { GROUP_CLIENT_FRAMES, GROUP_FIELDS, GROUP_SERVER_FRAMES } from './group-frames.ts'

/*
 * The only definition of the session frames. The broker parses client frames with it, tests validate server frames
 * with it, and the OpenAPI and AsyncAPI documents are generated from it.
 */

const epoch = count('Starts at 0 and increases whenever a seek or reset moves the subscription.')
const from = bounded(z.string().min(1).max(16_384)).openapi({
  description:
    'Where to start, as in the query of a stream. Default: the cursor, `earliest` for a new group or with `until`, or else `latest`.',
})
const cursor = cursorText.optional().describe('The position after this frame. Omitted only for a group.')
const sentRecord = z.object({ ...recordSchema.shape, ...GROUP_FIELDS.record })
const credit = z
  .strictObject({
    records: count('Records that may be sent.'),
    bytes: count('Bytes of their keys and values.'),
  })
  .openapi('SessionCredit')
const position = z
  .strictObject({ partition: partitionNumber, nextOffset: count('The offset of the next record.') })
  .openapi('SessionPosition')
const positions = z.array(position)

const subscribe = z
  .strictObject({
    type: z.literal('subscribe'),
    id,
    sid,
    topic: topicNameSchema,
    partitions: bounded(z.array(partitionNumber).min(1).max(1_000))
      .optional()
      .openapi({ description: 'Default: all partitions, including those added later.' }),
    from: from.optional(),
    until: from
      .optional()
      .describe('Where to end (exclusive), as in the query of a stream. A seek keeps it.'),
    cursor: cursorText.optional(),
    selection: selectionSchema.optional(),
    credit,
    ...GROUP_FIELDS.subscribe,
  })
  .openapi('SubscribeFrame', {
    description: 'Starts a subscription. The response is `subscribed` or `error`.',
  })

const grant = z
  .strictObject({
    type: z.literal('credit'),
    sid,
    records: count('Additional records that the broker may send.'),
    bytes: count('Additional bytes of keys and values that the broker may send.'),
  })
  .openapi('CreditFrame', {
    description: 'Adds credit to a subscription. Ignored if the subscription has ended.',
  })

const produceEnvelope = z.strictObject({
  type: z.literal('produce'),
  id,
  topic: topicNameSchema,
  records: z.unknown(),
  acks: acksSchema.optional(),
  producer: z
    .strictObject({
      id: producerIdSchema,
      epoch: count('A higher epoch fences all lower ones.'),
      seq: count('Counts the producer’s records in the partition, from 0.'),
      gaps: z
        .boolean()
        .optional()
        .describe('`seq` numbers the whole frame, may skip numbers, and continues across epochs.'),
    })
    .optional()
    .openapi({ description: 'Makes retries safe. Without `gaps`, all records must go to one partition.' }),
})
const produce = produceEnvelope
  .extend({ records: bounded(z.array(recordInputSchema).min(1).max(BATCH_RECORDS_MAX)) })
  .openapi('ProduceFrame', { description: 'Stores records. The response is `produced` or `error`.' })

const seek = z
  .strictObject({ type: z.literal('seek'), id, sid, from: from.optional(), cursor: cursorText.optional() })
  .openapi('SeekFrame', {
    description:
      'Moves a subscription to another position. It starts a new epoch and keeps its remaining credit.',
  })
const unsubscribe = z
  .strictObject({ type: z.literal('unsubscribe'), id, sid, ...GROUP_FIELDS.unsubscribe })
  .openapi('UnsubscribeFrame', { description: 'Ends a subscription. The response is `end`.' })
const ping = z.strictObject({ type: z.literal('ping'), id: id.optional() }).openapi('PingFrame', {
  description: 'Requests a `pong`. For browsers, which cannot send WebSocket pings.',
})

const welcome = z
  .strictObject({
    type: z.literal('welcome'),
    session: z.string().openapi({ description: 'Identifies this session in the broker’s log.' }),
    broker: z.string(),
    heartbeatMs: count('The interval between `heartbeat` frames.'),
    limits: z.strictObject({
      subscriptions: count('The maximum number of concurrent subscriptions.'),
      frameBytes: count('The largest frame that the client may send.'),
      serverFrameBytes: count('The largest frame that the broker sends. The client has to accept this size.'),
      recordBytes: count('The largest record: key, value and headers together.'),
    }),
  })
  .openapi('WelcomeFrame', {
    description: 'The first frame. A session that needs credentials gets it after its `auth`.',
  })
const subscribed = z
  .strictObject({
    type: z.literal('subscribed'),
    id,
    sid,
    epoch,
    positions,
    cursor,
    until: fixedUntilSchema,
    olderMayExist,
    ...GROUP_FIELDS.subscribed,
  })
  .openapi('SubscribedFrame', {
    description: 'The subscription has started. Records follow from these positions.',
  })
const records = z
  .strictObject({
    type: z.literal('records'),
    sid,
    epoch,
    records: z.array(
      sentRecord.openapi('SessionRecord', { description: 'A record. In a group, it has an `attempt`.' }),
    ),
    position: position.optional(),
    cursor,
    ...GROUP_FIELDS.records,
  })
  .openapi('RecordsFrame', {
    description:
      'Records of one partition. Without a group, they are in offset order, and none is skipped or repeated within an epoch. ' +
      'A frame without records moves the cursor over a gap, or over records that do not match. ' +
      'If the frame ends with such a range, `position` says where that ends.',
  })
const produced = z
  .strictObject({ type: z.literal('produced'), id, results: z.array(receiptSchema) })
  .openapi('ProducedFrame', {
    description: 'All records are durable on a majority. The receipts are in record order.',
  })
const heartbeat = z
  .strictObject({
    type: z.literal('heartbeat'),
    subs: z.array(
      z
        .strictObject({
          sid,
          highWatermark: count('The sum of its partitions’ high watermarks, as of their last read.'),
          lag: count('Records that are known and not yet sent.'),
          ...GROUP_FIELDS.state,
          creditLeft: z.strictObject({
            records: count('Records that may still be sent.'),
            bytes: z.number().int().openapi({
              format: 'int64',
              description:
                'Negative after a record that exceeded the remaining credit. Later grants repay that first.',
            }),
          }),
        })
        .openapi('SubscriptionState'),
    ),
  })
  .openapi('HeartbeatFrame', {
    description: 'Shows that the broker is alive, and reports the progress of each subscription.',
  })
const reset = z
  .strictObject({
    type: z.literal('reset'),
    sid,
    epoch,
    reason: z.literal('offset-trimmed'),
    lost: count('Records that were trimmed before they were sent.'),
    resumeFrom: positions,
    cursor,
  })
  .openapi('ResetFrame', {
    description:
      'The next records were trimmed. The subscription continues at the earliest remaining record.',
  })
const complete = z
  .strictObject({ type: z.literal('complete'), sid, epoch, end: endReasonSchema, cursor: cursorText })
  .openapi('CompleteFrame', {
    description:
      'The subscription has sent everything. It stays until `unsubscribe`: it can seek, and continues if a closed topic is reopened.',
  })
const end = z.strictObject({ type: z.literal('end'), id, sid }).openapi('EndFrame', {
  description: 'The subscription has ended as requested. No more frames follow for it.',
})
const goaway = z
  .strictObject({
    type: z.literal('goaway'),
    closeInMs: count('The time until the broker closes the socket.'),
  })
  .openapi('GoawayFrame', {
    description: 'The broker is shutting down. Resume from your cursors on another broker.',
  })
const error = z
  .strictObject({
    type: z.literal('error'),
    id: id.optional(),
    sid: sid.optional(),
    problem: problemSchema,
  })
  .openapi('ErrorFrame', {
    description:
      'With `id`: that request failed. With `sid`: that subscription has ended, and all others continue.',
  })
const pong = z.strictObject({ type: z.literal('pong'), id: id.optional() }).openapi('PongFrame')

/** The total bytes that a session may send before it has authenticated. The longest JWT must fit. */
export const AUTH_BYTES_MAX = 32 * 1024

const auth = z
  .strictObject({
    type: z.literal('auth'),
    id,
    token: bounded(z.string().min(1).max(AUTH_BYTES_MAX)).openapi({
      description: 'An API key, a token or a JWT.',
    }),
  })
  .openapi('AuthFrame', {
    description:
      'Gives the session its credentials, or renews them for the same principal. The response is `authenticated` ' +
      'or `error`. If the handshake had no credentials and the cluster needs some, this must be the first frame.',
  })

const authenticated = z
  .strictObject({
    type: z.literal('authenticated'),
    id,
    principal: z.string().openapi({ description: 'Identifies the caller.', example: 'api-key:KijqdREQEUr1' }),
    expiresInMs: count('The time until the credentials expire. Omitted if they never do.').optional(),
  })
  .openapi('AuthenticatedFrame', { description: 'The session now uses the credentials of `auth`.' })

const expiring = z
  .strictObject({ type: z.literal('expiring'), inMs: count('The time until the credentials expire.') })
  .openapi('ExpiringFrame', {
    description: 'The credentials expire soon. Send `auth` with new ones, or the session will be closed.',
  })

const watch = z
  .strictObject({
    type: z.literal('watch'),
    id,
    sid,
    feed: z.enum(Object.keys(FEEDS) as FeedName[]).describe('The feed to watch.'),
    topic: topicNameSchema.optional(),
    partition: partitionNumber.optional(),
    slot: slotSchema,
    pattern: topicPatternSchema,
    after: afterSchema.describe('The `cursor` of an earlier `events` frame, to continue after it.'),
  })
  .openapi('WatchFrame', {
    description:
      'Starts a subscription to a feed of events. `topic` and `partition` are for the feeds of one partition. The ' +
      'response is the first `events` frame, or `error`. It needs no credit, and `unsubscribe` ends it.',
  })

const events = z
  .strictObject({
    type: z.literal('events'),
    id: id.optional(),
    sid,
    events: z.array(feedEventSchema),
    cursor: z
      .string()
      .optional()
      .describe(
        'The position after these events. Omitted if more follow at once, and by the feeds `paxos` and `topics`.',
      ),
  })
  .openapi('EventsFrame', {
    description: 'Events of a feed. The first such frame has the `id` of the `watch` frame.',
  })

/** The schemas of all client frames, as the API documents show them. */
export const CLIENT_FRAMES = {
  subscribe,
  credit: grant,
  produce,
  seek,
  unsubscribe,
  ping,
  ...GROUP_CLIENT_FRAMES,
  auth,
  watch,
} as const

export const SERVER_FRAMES = {
  welcome,
  subscribed,
  records,
  produced,
  heartbeat,
  reset,
  complete,
  end,
  goaway,
  error,
  pong,
  ...GROUP_SERVER_FRAMES,
  authenticated,
  expiring,
  events,
} as const

/** The name of a frame's schema in the API documents: `subscribe` becomes SubscribeFrame. */
export function frameSchemaName(frame: string): string {
  return `${frame.charAt(0).toUpperCase()}${frame.slice(1)}Frame`
}

const binaryForm = z
  .enum(['json', 'text', 'bytes'])
  .optional()
  .openapi({ description: 'The kind of the value. Default: bytes.' })
const binarySize = count('Bytes of the value, which follows the header; a tombstone has none.').optional()

const appendedAt = z.string().optional().openapi({
  format: 'date-time',
  description:
    'The time of the append, which a time in `from` uses, if `timestamp` is another. Not sent to groups.',
})
const headerList = z
  .array(z.object({ name: z.string(), base64: z.string().nullable() }).openapi('ListedHeader'))
  .optional()
  .openapi({ description: 'All headers in their order, if a name is repeated. Not sent to groups.' })

/** The frames that differ in `synod.v1.bin`. Values follow the header, in record order. */
export const BINARY_FRAMES = {
  binaryProduce: produceEnvelope
    .extend({
      records: bounded(
        z
          .array(
            recordInputSchema
              .omit({ value: true, text: true, base64: true })
              .extend({ form: binaryForm, size: binarySize })
              .openapi('BinaryRecordInput', { description: 'A record whose value follows the header.' }),
          )
          .min(1)
          .max(BATCH_RECORDS_MAX),
      ),
    })
    .openapi('BinaryProduceFrame', { description: '`produce` in synod.v1.bin.' }),
  binaryRecords: records
    .extend({
      records: z.array(
        sentRecord
          .omit({ value: true, text: true, base64: true })
          .extend({ form: binaryForm, size: binarySize, appendedAt, headerList })
          .strict()
          .openapi('BinaryRecord', { description: 'A record whose value follows the header.' }),
      ),
    })
    .openapi('BinaryRecordsFrame', { description: '`records` in synod.v1.bin.' }),
} as const

/** The client frames as they are parsed. Records are validated later, so that an invalid one fails only its request. */
export const READ_FRAMES = { ...CLIENT_FRAMES, produce: produceEnvelope } as const

export type ClientFrame = {
  [Name in keyof typeof READ_FRAMES]: z.infer<(typeof READ_FRAMES)[Name]>
}[keyof typeof READ_FRAMES]
export type ClientFrameOf<Type extends ClientFrame['type']> = Extract<ClientFrame, { type: Type }>
export type SubscriptionState = z.infer<typeof heartbeat>['subs'][number]
/** Any frame that the broker sends, except `records` and `produced`, which are assembled from pre-encoded JSON. */
export type ServerFrame = {
  [Name in Exclude<keyof typeof SERVER_FRAMES, 'records' | 'produced'>]: z.infer<(typeof SERVER_FRAMES)[Name]>
}[Exclude<keyof typeof SERVER_FRAMES, 'records' | 'produced'>]
