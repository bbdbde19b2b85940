import { z } from '@hono/zod-openapi'

import { timeText } from '../../../base/time/timestamp.ts'
import {
  describeArchive,
  listFiles,
  changeDeletionPause,
  markArchive,
  rebuildFiles,
  repairFile,
} from '../../service/archive.ts'
import type { Caller } from '../../service/caller.ts'
import { findTopic } from '../../service/topics.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { decodePageToken, LIST_LIMIT, pageQuery, pageTokenOf } from '../api/paging.ts'
import { flagParameter, integerParameter, partitionParams, topicParams } from '../api/parameters.ts'
import {
  ARCHIVE_CODES,
  INVALID_BODY,
  json,
  jsonResponse,
  PARTITION_MISSING,
  UNREACHABLE,
} from '../api/responses.ts'
import { brokerIdSchema, count, listSchema, partitionNumber, time } from '../api/schemas.ts'
import { findTopicPartition } from './partitions.ts'

/** The key in a page token: a partition, and an offset in it. */
const FILE_POSITION = /^\d{1,5}@\d{1,16}$/

const locatedShape = {
  partition: partitionNumber,
  name: z.string().describe('The name within the folder of its partition.'),
  address: z.string().describe('The full path or S3 URL.'),
}

const fileSchema = z
  .object({
    ...locatedShape,
    firstOffset: count('The start of the file’s range of offsets.'),
    nextOffset: count('The first offset after that range.'),
    trimmedBelow: count(
      'Present if the file still holds trimmed records. Leave out those below this offset.',
    ).optional(),
    recordCount: count('The number of records, including trimmed ones.'),
    sizeBytes: count('The size of the file.'),
    firstAppendedAt: time('When its first record was appended. Omitted without records.').optional(),
    lastAppendedAt: time('The same for its latest record.').optional(),
    fault: z.string().optional().describe('With `verify`: what is wrong with it, such as `is missing`.'),
  })
  .openapi('ArchiveFile')

const fileListSchema = listSchema(fileSchema)
  .extend({
    location: z
      .string()
      .optional()
      .describe(
        'The topic’s folder, with a folder `partition=N` for each partition. Omitted without a target.',
      ),
    unknownFiles: z
      .array(z.object(locatedShape).openapi('UnknownFile'))
      .optional()
      .describe(
        'With `verify`: files in those folders that the log does not list, up to 1,000 per partition.',
      ),
  })
  .openapi('ArchiveFileList')

const repairSchema = z
  .strictObject({ name: z.string().min(1).max(1_024).describe('The `name` of a damaged or unknown file.') })
  .openapi('FileRepair')

const repairedSchema = z
  .object({
    wasUnknown: z.boolean().describe('The file was unknown, and is deleted. Otherwise it is replaced.'),
    lostCount: count('The offsets that could not be read anywhere, and are now gaps.'),
  })
  .openapi('RepairedFile')

const rebuildSchema = z
  .strictObject({
    mode: z
      .enum(['check', 'rewrite', 'give-up'])
      .describe(
        '`check` changes nothing. `rewrite` replaces the missing files whose records are all on the disks. `give-up` also removes the lost records permanently.',
      ),
  })
  .openapi('FileRebuild')

const rebuiltSchema = z
  .object({
    missingCount: count('The files that were missing before this request.'),
    lostCount: count('How many of their offsets the disks lacked too.'),
    rewrittenCount: count('The files that this request has written.'),
    isDone: z.boolean().describe('If not, repeat the request.'),
  })
  .openapi('RebuiltFiles')

const brokerArchiveSchema = z
  .object({
    id: brokerIdSchema('The broker’s id.'),
    target: z.string().optional().describe('Omitted if the broker has none, or does not respond.'),
    problem: z.string().optional().describe('Why it cannot use the archive, or that it does not respond.'),
    keepsVersions: z
      .boolean()
      .optional()
      .describe('Whether the bucket keeps earlier versions, and so erased records. Omitted if unknown.'),
  })
  .openapi('BrokerArchive')

const archiveSchema = z
  .object({
    inUse: z.boolean().describe('Whether any topic, even a deleted one, may have files.'),
    deletionsPaused: z.boolean().describe('Whether brokers delete no files.'),
    conflict: z
      .boolean()
      .optional()
      .describe(
        'Set if another cluster with the same id, such as a clone, has used the archive. That pauses deletions.',
      ),
    deletedTopicCount: count('The deleted topics that may still have files.'),
    brokers: z.array(brokerArchiveSchema),
  })
  .openapi('Archive')

const archiveChangeSchema = z
  .strictObject({
    deletionsPaused: z.boolean().describe('Set it to `false` only if no other cluster uses the same files.'),
  })
  .openapi('ArchiveChange')

export const ARCHIVE_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/files',
      operationId: 'listFiles',
      tags: ['topics'],
      access: 'read',
      summary: 'List the Parquet files of a topic’s archive',
      description:
        'Sorted by partition and offset. The files have each archived record once, which a listing of their folder does ' +
        'not promise. A page can be short or empty although more follow.',
      request: {
        params: topicParams,
        query: pageQuery.extend({
          partition: integerParameter('List only this partition.', { min: 0, max: 99_999 }),
          verify: flagParameter(
            'Download and check each file, and look for unknown ones. It needs `manage` too, and counts as reading the files.',
          ),
        }),
      },
      responses: { 200: jsonResponse('A page of the files.', fileListSchema) },
      problems: [...PARTITION_MISSING, 'invalid-cursor', 'archive-unavailable', ...UNREACHABLE],
    },
    handle: async (c) => {
      const {
        partition,
        pageToken,
        limit = LIST_LIMIT.default,
        verify: verifies = false,
      } = c.req.valid('query')
      const { topic: name } = c.req.valid('param')
      const start = pageToken === undefined ? undefined : positionOf(pageToken)
      // A list that lacks a new partition would look complete.
      const topic = await findTopic(c.env, name, { linearizable: true })
      const page = await listFiles(c.env, topic, { partition, start, limit, verifies })
      const items = page.files.map((file) => ({
        partition: file.partition,
        name: file.name,
        address: file.address,
        firstOffset: file.from,
        nextOffset: file.next,
        trimmedBelow: file.logStart > file.from ? file.logStart : undefined,
        recordCount: file.recordCount,
        sizeBytes: file.bytes,
        firstAppendedAt: file.recordCount > 0 ? timeText(file.firstMs) : undefined,
        lastAppendedAt: file.recordCount > 0 ? timeText(file.lastMs) : undefined,
        fault: file.fault,
      }))
      const nextPageToken = page.next && pageTokenOf(`${page.next.partition}@${page.next.from}`)
      const unknownFiles = verifies ? page.unknown : undefined
      return c.json({ location: page.location, items, unknownFiles, nextPageToken }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/topics/{topic}/partitions/{partition}/repair',
      operationId: 'repairFile',
      tags: ['tools'],
      access: 'manage',
      summary: 'Give up a damaged or unknown file of the archive',
      description:
        'Replaces a damaged file by one with the records that can still be read, or deletes an unknown one. Either can lose ' +
        'records permanently. An intact file is refused. An unknown one waits up to a minute, in which a copy of the cluster can object.',
      request: {
        params: partitionParams,
        body: {
          content: json(repairSchema, { name: '0000000000000000-7-5d41402a.parquet' }),
          required: true,
        },
      },
      responses: { 200: jsonResponse('Repaired.', repairedSchema) },
      problems: [
        ...PARTITION_MISSING,
        ...INVALID_BODY,
        ...ARCHIVE_CODES,
        'not-found',
        'not-enough-in-sync',
        ...UNREACHABLE,
      ],
    },
    handle: async (c) => {
      const { topic, partition } = await findTopicPartition(c.env, c.req.valid('param'))
      return c.json(await repairFile(c.env, topic, partition, c.req.valid('json').name), 200)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/topics/{topic}/partitions/{partition}/rebuild',
      operationId: 'rebuildFiles',
      tags: ['tools'],
      access: 'admin',
      summary: 'Write the missing files of a partition again, or give them up',
      description: 'Lost records at the start of the partition are trimmed. Later ones become gaps.',
      request: {
        params: partitionParams,
        body: { content: json(rebuildSchema, { mode: 'check' }), required: true },
      },
      responses: { 200: jsonResponse('What was found and done.', rebuiltSchema) },
      problems: [
        ...PARTITION_MISSING,
        ...INVALID_BODY,
        ...ARCHIVE_CODES,
        'not-found',
        'not-enough-in-sync',
        ...UNREACHABLE,
      ],
    },
    handle: async (c) => {
      const { topic, partition } = await findTopicPartition(c.env, c.req.valid('param'))
      return c.json(await rebuildFiles(c.env, topic, partition, c.req.valid('json').mode), 200)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/archive/mark',
      operationId: 'markArchive',
      tags: ['tools'],
      access: 'admin',
      summary: 'Use the target again after its files were lost',
      description:
        'All brokers must respond, and share the target. It pauses deletions, and gives up no records.',
      responses: { 200: jsonResponse('Marked.', archiveSchema) },
      problems: [
        'not-found',
        'archive-not-ready',
        'archive-unavailable',
        'replica-behind',
        'upgrade-unfinished',
        ...UNREACHABLE,
      ],
    },
    handle: async (c) => {
      await markArchive(c.env)
      return c.json(await archiveJson(c.env), 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/archive',
      operationId: 'getArchive',
      tags: ['cluster'],
      access: 'observe',
      summary: 'Show the archive, as each broker sees it',
      description: 'Each broker checks its target, without writing to it.',
      responses: { 200: jsonResponse('The archive.', archiveSchema) },
      problems: ['no-leader', 'no-quorum'],
    },
    handle: async (c) => c.json(await archiveJson(c.env), 200),
  }),
  endpoint({
    route: {
      method: 'patch',
      path: '/v1/archive',
      operationId: 'updateArchive',
      tags: ['cluster'],
      access: 'admin',
      summary: 'Pause or resume the deletion of archived files',
      description:
        'During a pause, uploads and reads go on, and erasures wait. An unsafe recovery pauses deletions too, and so do ' +
        'a start on copies of the data folders, and another cluster that uses the same files.',
      request: {
        body: {
          content: {
            'application/merge-patch+json': {
              schema: archiveChangeSchema,
              example: { deletionsPaused: false },
            },
          },
          required: true,
        },
      },
      responses: { 200: jsonResponse('Changed.', archiveSchema) },
      problems: [
        ...INVALID_BODY,
        'archive-unavailable',
        'replica-behind',
        'upgrade-unfinished',
        ...UNREACHABLE,
      ],
    },
    handle: async (c) => {
      await changeDeletionPause(c.env, c.req.valid('json').deletionsPaused)
      return c.json(await archiveJson(c.env), 200)
    },
  }),
]

function positionOf(pageToken: string) {
  const [partition = 0, from = 0] = decodePageToken(pageToken, FILE_POSITION).split('@').map(Number)
  return { partition, from }
}

async function archiveJson(caller: Caller): Promise<z.infer<typeof archiveSchema>> {
  const { isInUse, areDeletionsPaused, hasConflict, deletedTopicCount, brokers } =
    await describeArchive(caller)
  return {
    inUse: isInUse,
    deletionsPaused: areDeletionsPaused,
    ...(hasConflict && { conflict: true }),
    deletedTopicCount,
    brokers: brokers.map(({ broker, ...view }) => ({ id: String(broker), ...view })),
  }
}
