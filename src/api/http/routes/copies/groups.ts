import { z } from '@hono/zod-openapi'

import { PARTITIONS_PER_TOPIC_MAX } from '../../../../base/topic.ts'
import type { GroupCopy } from '../../../../services/groups/port/groups.ts'
import { GROUP_NAME } from '../../../../services/groups/port/name.ts'
import { parseSelection } from '../../../../services/log/port/selection.ts'
import { checkRecordable } from '../../../service/audit.ts'
import { restoreGroup } from '../../../service/groups/changes.ts'
import { findGroupRef } from '../../../service/groups/lookup.ts'
import { readGroupCopies } from '../../../service/groups/reports.ts'
import { whileWriting } from '../../../service/produce/write.ts'
import { findTopic } from '../../../service/topics.ts'
import { endpoint, type Endpoint } from '../../api/endpoint.ts'
import {
  CREATE_CODES,
  GROUP_CODES,
  groupModeSchema,
  groupNameSchema,
  groupParams,
  positionShape,
} from '../../api/group-schemas.ts'
import { decodePageToken, pageQuery, pageTokenAfter } from '../../api/paging.ts'
import { topicParams } from '../../api/parameters.ts'
import { INVALID_BODY, json, jsonResponse } from '../../api/responses.ts'
import { bounded, configChange, listSchema, selectionSchema } from '../../api/schemas.ts'
import { reserveUntilSent } from '../../server/response.ts'
import { groupConfigChangeSchema, groupInfoJson, groupInfoSchema } from '../groups/admin.ts'

const groupCopySchema = z
  .strictObject({
    name: groupNameSchema.optional().describe('The name in the source. A restore takes the one in its path.'),
    mode: groupModeSchema,
    selection: selectionSchema.optional(),
    config: groupConfigChangeSchema.optional(),
    paused: z.boolean().optional().describe('Whether the group is paused.'),
    positions: bounded(z.array(z.strictObject(positionShape)).max(PARTITIONS_PER_TOPIC_MAX)).describe(
      'Where the group continues. Other partitions begin at offset 0.',
    ),
    createdByKafka: z
      .boolean()
      .optional()
      .describe('A Kafka consumer has created the group, and it expires when unused.'),
    deadLettersStopped: z
      .boolean()
      .optional()
      .describe(
        'The caller that set `deadLetterTopic` has lost its rights. The restored group copies no dead letters until that is set again.',
      ),
    progress: z
      .string()
      .optional()
      .describe(
        'Opaque: the unfinished and parked records below the positions, their attempts, and the metadata of Kafka’s offsets.',
      ),
  })
  .openapi('GroupCopy')

const GROUP_COPY = {
  mode: 'queue',
  config: { leaseMs: 60_000 },
  positions: [{ partition: 0, nextOffset: 17 }],
}

export const GROUP_COPY_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/copy/groups',
      operationId: 'listGroupCopies',
      tags: ['tools'],
      access: 'copy-groups',
      summary: 'Read the consumer groups of a topic, for a backup',
      description:
        'Sorted by name, including the groups of Kafka’s consumers. Each copy shows its group at one moment, with running ' +
        'records as delayed. Read the groups before the bounds of any partition, so that the backup has all that they have done.',
      request: { params: topicParams, query: pageQuery.pick({ pageToken: true }) },
      responses: {
        200: jsonResponse('A page of groups.', listSchema(groupCopySchema).openapi('GroupCopyList')),
      },
      problems: [...GROUP_CODES, 'invalid-cursor', 'upgrade-unfinished'],
    },
    handle: async (c) => {
      const { pageToken } = c.req.valid('query')
      const topic = await findTopic(c.env, c.req.valid('param').topic)
      const after = pageToken === undefined ? undefined : decodePageToken(pageToken, GROUP_NAME)
      const { copies, groups, count, byteCount } = await readGroupCopies(c.env, topic, after)
      reserveUntilSent(c.env, byteCount)
      c.env.meter.pay('readBytesPerSecond', byteCount)
      const items = [...copies].map(([name, copy]) => groupCopyJson(name, copy))
      return c.json({ items, nextPageToken: pageTokenAfter(groups, count, ({ name }) => name) }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'put',
      path: '/v1/topics/{topic}/copy/groups/{group}',
      operationId: 'restoreGroup',
      tags: ['tools'],
      access: 'manage',
      summary: 'Restore a consumer group',
      description:
        'Only for a topic with the setting `origin`. It replaces a group of that name. Restore the records first: a ' +
        'position beyond the end of its partition moves back to that end.',
      request: { params: groupParams, body: { content: json(groupCopySchema, GROUP_COPY), required: true } },
      responses: { 200: jsonResponse('Restored.', groupInfoSchema) },
      problems: [
        ...GROUP_CODES,
        ...INVALID_BODY,
        ...CREATE_CODES,
        'invalid-config',
        'partition-not-found',
        'topic-not-restoring',
      ],
    },
    body: 'copy',
    hidesBody: true,
    handle: (c) =>
      whileWriting(c.env, c.env.body.length, async () => {
        const { progress, positions, ...settings } = c.req.valid('json')
        checkRecordable(settings)
        for (const [name, value] of Object.entries(settings)) c.env.changes?.set(name, value)
        const { mode, paused = false, createdByKafka = false, deadLettersStopped } = settings
        const selection = parseSelection(settings.selection ?? {}, 'invalid-field')
        const ref = await findGroupRef(c.env, c.req.valid('param'))
        const config = configChange(settings.config)
        const copy = {
          mode,
          selection,
          config,
          deadLettersStopped,
          paused,
          positions,
          createdByKafka,
          progress,
        }
        return c.json(groupInfoJson(ref.topic, await restoreGroup(c.env, ref, copy)), 200)
      }),
  }),
]

function groupCopyJson(
  name: string,
  { positions, selection, ...rest }: GroupCopy,
): z.infer<typeof groupCopySchema> {
  return {
    name,
    ...rest,
    selection: selection as z.infer<typeof selectionSchema> | undefined,
    positions: positions.map(({ partition, nextOffset }) => ({ partition, nextOffset })),
  }
}
