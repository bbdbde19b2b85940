import { z } from '@hono/zod-openapi'
import { mapConcurrently } from '../../../../base/collections.ts'
import { SynodError } from '../../../../base/errors.ts'
import { parseTimestamp } from '../../../../base/time/timestamp.ts'
import { isClosedToWriters } from '../../../../base/topic.ts'
import {
  COPY_BOUNDS_MAX,
  COPY_BYTES_MAX,
  COPY_HISTORY,
  COPY_OFFSET_MAX,
  COPY_SEGMENTS_MAX,
  COPY_TYPE,
  segmentsOf,
} from '../../../../services/log/port/copy.ts'
import { whileWriting } from '../../../service/produce/write.ts'
import { findTopic } from '../../../service/topics.ts'
import { ALREADY_SENT, endpoint, type Endpoint } from '../../api/endpoint.ts'
import { topicIdSchema } from '../../api/group-schemas.ts'
import { flagParameter, integerParameter, partitionParams, topicParams } from '../../api/parameters.ts'
import { ARCHIVE_CODES, jsonResponse, PARTITION_MISSING, UNREACHABLE } from '../../api/responses.ts'
import { count, givenTime } from '../../api/schemas.ts'
import type { RequestContext } from '../../server/context.ts'
import { reserveUntilSent, sendResponse } from '../../server/response.ts'
import { findTopicPartition } from '../partitions.ts'

const COPY_PATH = '/v1/topics/{topic}/partitions/{partition}/copy'
const COPY_CODES = [...PARTITION_MISSING, 'upgrade-unfinished', 'replica-damaged', ...UNREACHABLE] as const

const offsetParameter = (description: string, max = Number.MAX_SAFE_INTEGER) =>
  integerParameter(description, { min: 0, max })
const topicIdParameter = topicIdSchema
  .optional()
  .describe('The request fails with `topic-deleted` unless the topic has this id.')
const PARTITION_LIST = /^\d{1,3}(?:@[1-9]\d{0,14}-\d{1,10})?(?:,\d{1,3}(?:@[1-9]\d{0,14}-\d{1,10})?){0,63}$/
/** Each lookup can read two entries from a disk. */
const LOOKUPS_AT_ONCE = 8
/** A tenant could otherwise restore up to the limit and append a record. No backup could save that topic, so no switch could finish. */
const TENANT_OFFSET_MAX = COPY_OFFSET_MAX / 2
const segments = z.string().openapi({ format: 'binary' })

const boundsSchema = z
  .object({
    logStart: count('The first offset that can be read.'),
    end: count('The high watermark.'),
    rewrite: count(
      'Grows whenever compaction or an erasure may have removed records. Copies from before that may have records that are gone.',
    ),
    logEnd: count('The offset that the next record gets. It lies beyond `end` while a transaction is open.'),
    open: z
      .array(z.object({ producerId: count('Its producer.'), serial: count('Its number in its shard.') }))
      .readonly()
      .describe(
        'The transactions that have records here, and whose outcome the partition does not know yet.',
      ),
    markedCount: count('How many transactions have ended here.'),
    copiedBelow: count(
      'Compaction, an erasure, a restore or the archive has copied the records below this offset, so they no longer name their transactions.',
    ),
    history: z.string().optional().describe('Opaque. It names everything that the log has stored up to now.'),
    hasHistory: z
      .boolean()
      .optional()
      .describe(
        'Whether the log has grown from the `history` of the request. Omitted if the log no longer reaches back that far.',
      ),
    archived: z
      .object({
        history: z.string().describe('Opaque.'),
        below: count('It covers the records below this offset.'),
      })
      .optional()
      .describe(
        'An older `history`, which the log can check for as long as those records are in the archive.',
      ),
  })
  .openapi('CopyBounds')

const receiptSchema = z
  .object({
    nextOffset: count('The end of the partition.'),
    recordCount: count(
      'The records of the body that the partition has now, including those that it already had.',
    ),
    isCut: z.boolean().describe('A record has reached `before`. Send no further segments.'),
  })
  .openapi('CopyReceipt')

export const RECORD_COPY_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: `${COPY_PATH}/bounds`,
      operationId: 'getCopyBounds',
      tags: ['tools'],
      access: 'read',
      summary: 'Show which offsets a backup of a partition must cover',
      description: 'Linearizable. During a restore, `end` is the offset at which it continues.',
      request: {
        params: partitionParams,
        query: z.object({
          history: z.string().regex(COPY_HISTORY).optional().describe('The `history` of earlier bounds.'),
        }),
      },
      responses: { 200: jsonResponse('The bounds.', boundsSchema) },
      problems: COPY_CODES,
    },
    handle: async (c) => {
      const ref = await refOf(c.env, c.req.valid('param'))
      return c.json(await c.env.direct.copies.bounds(ref, c.req.valid('query').history), 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/copy/bounds',
      operationId: 'getTopicCopyBounds',
      tags: ['tools'],
      access: 'read',
      summary: 'Show the bounds of several partitions',
      description: 'Each item is linearizable. The request fails if one of the partitions does.',
      request: {
        params: topicParams,
        query: z.object({
          partitions: z
            .string()
            .regex(PARTITION_LIST)
            .optional()
            .describe(
              `At most ${COPY_BOUNDS_MAX} partitions, each perhaps with the \`history\` of earlier bounds, such as \`0,1@17-2864\`. Default: 0.`,
            ),
          topicId: topicIdParameter,
          final: flagParameter(
            '`true` first seals the partitions if the topic is closed, so that no delayed write can follow.',
          ),
        }),
      },
      responses: {
        200: jsonResponse(
          'The bounds.',
          z
            .object({ partitions: z.array(boundsSchema).describe('In the order of the request.') })
            .openapi('TopicCopyBounds'),
        ),
      },
      problems: [...COPY_CODES, 'replica-behind'],
    },
    handle: async (c) => {
      const { partitions: list = '0', topicId, final = false } = c.req.valid('query')
      const { topic } = c.req.valid('param')
      const asked = list.split(',').map((item) => item.split('@'))
      c.env.meter.pay('requestsPerSecond', asked.length - 1)
      // A broker that does not know yet that the topic is closed would seal nothing.
      if (final) await findTopic(c.env, topic, { linearizable: true })
      const partitions = await mapConcurrently(asked, LOOKUPS_AT_ONCE, async ([partition, history]) => {
        const ref = await refOf(c.env, { topic, partition: Number(partition) }, topicId)
        // A seal would end a restore.
        if (final && isClosedToWriters(ref.topic) && ref.topic.config.origin === null)
          await c.env.log.finalEnd(ref.topic, ref.partition)
        return c.env.direct.copies.bounds(ref, history)
      })
      return c.json({ partitions }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: COPY_PATH,
      operationId: 'readCopy',
      tags: ['tools'],
      access: 'read',
      summary: 'Read records in their stored form, for a backup',
      description:
        'Returns about 1 MiB of binary segments, which cover the offsets from `from` up to `Copy-Next`, gaps included. ' +
        'Repeat it from there until it reaches `until`. The bodies can be concatenated. The read is linearizable, and ' +
        'never shows the records of an aborted transaction.',
      request: {
        params: partitionParams,
        query: z.object({
          from: offsetParameter('The first offset. Default: the start of the log.'),
          until: offsetParameter('The end (exclusive). Default: the high watermark.'),
          transactions: flagParameter(
            '`true` reads up to `logEnd`, including the records of open transactions. The body then begins with a JSON array, ' +
              'which has `[from, next, producerId, serial]` for each range of offsets that a transaction has written.',
          ),
        }),
      },
      responses: {
        200: {
          description: 'The segments.',
          content: { [COPY_TYPE]: { schema: segments } },
          headers: z.object({
            'Copy-Next': z.string().describe('The offset at which the next read begins.'),
            'Copy-Segments-At': z.string().describe('The byte of the body at which the segments begin.'),
          }),
        },
      },
      problems: [...COPY_CODES, 'offset-trimmed', 'offset-out-of-range', 'replica-behind', ...ARCHIVE_CODES],
    },
    handle: async ({ env, req }) => {
      const { copies } = env.direct
      const ref = await refOf(env, req.valid('param'))
      const { from = (await copies.bounds(ref)).logStart, until, transactions = false } = req.valid('query')
      const page = await copies.read(
        ref,
        from,
        until === undefined ? undefined : Math.max(from, until),
        transactions,
      )
      const spans = Buffer.from(transactions ? JSON.stringify(page.spans) : '')
      const body = transactions ? Buffer.concat([spans, page.body]) : page.body
      env.authorizeAgain(env.need)
      reserveUntilSent(env, body.length)
      const headers = {
        'Content-Type': COPY_TYPE,
        'Copy-Next': String(page.next),
        'Copy-Segments-At': String(spans.length),
        'Cache-Control': 'no-store',
      }
      sendResponse(env.outgoing, { status: 200, headers, body })
      return ALREADY_SENT
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: COPY_PATH,
      operationId: 'appendCopy',
      tags: ['tools'],
      access: 'manage',
      summary: 'Restore records with their offsets and times',
      description:
        'Only for a topic with the setting `origin`. The body has consecutive segments from a read of a copy: at most ' +
        `${COPY_SEGMENTS_MAX}, in ${COPY_BYTES_MAX / 2 ** 20} MiB. The partition skips what it already has, so a retry is ` +
        'always safe. A body that begins beyond its end gets `offset-mismatch`. After an error, it may have a part of the body.',
      request: {
        params: partitionParams,
        query: z.object({
          start: offsetParameter(
            'The `logStart` of the source. The partition is trimmed to this offset, which may lie beyond its end.',
            COPY_OFFSET_MAX,
          ),
          topicId: topicIdParameter,
          before: givenTime(
            'The restore ends at the first record that was appended at or after this time.',
          ).optional(),
        }),
        body: { content: { [COPY_TYPE]: { schema: segments, example: '' } }, required: false },
      },
      responses: { 200: jsonResponse('A majority of the replicas has the records.', receiptSchema) },
      problems: [
        ...COPY_CODES,
        'invalid-copy',
        'batch-too-large',
        'unsupported-media-type',
        'request-timeout',
        'topic-not-restoring',
        'offset-mismatch',
        'not-enough-in-sync',
        'disk-full',
        'draining',
      ],
    },
    body: 'copy',
    handle: (c) =>
      whileWriting(c.env, c.env.body.length, async () => {
        const { start, before, topicId } = c.req.valid('query')
        const end = Math.max(start ?? 0, segmentsOf(c.env.body, COPY_SEGMENTS_MAX).at(-1)?.next ?? 0)
        if (end > TENANT_OFFSET_MAX) c.env.authorizeAgain({ rule: 'admin' })
        const input = {
          body: c.env.body,
          start,
          beforeMs: before === undefined ? undefined : parseTimestamp(before),
        }
        const receipt = await c.env.direct.copies.append(
          await refOf(c.env, c.req.valid('param'), topicId),
          input,
        )
        c.env.changes?.set('nextOffset', receipt.nextOffset)
        return c.json(receipt, 200)
      }),
  }),
]

async function refOf(context: RequestContext, params: z.infer<typeof partitionParams>, topicId?: string) {
  // This broker may still know an earlier topic of that name.
  if (topicId !== undefined && (await findTopic(context, params.topic)).id !== topicId)
    await findTopic(context, params.topic, { linearizable: true })
  const found = await findTopicPartition(context, params)
  if (topicId !== undefined && found.topic.id !== topicId)
    throw new SynodError('topic-deleted', `The topic '${params.topic}' with the id ${topicId} was deleted.`)
  return { ...found, holder: context.meter.holder }
}
