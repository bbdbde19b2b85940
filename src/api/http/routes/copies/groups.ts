import { z } from '@hono/zod-openapi'

import { hasCode, SynodError } from '../../../../base/errors.ts'
import { PARTITIONS_PER_TOPIC_MAX } from '../../../../base/topic.ts'
import { authorize } from '../../../../services/access/requirements.ts'
import type { GroupCopy } from '../../../../services/groups/port/groups.ts'
import { GROUP_NAME } from '../../../../services/groups/port/name.ts'
import { parseSelection } from '../../../../services/log/port/selection.ts'
import { checkRecordable } from '../../../service/audit.ts'
import { findGroupRef } from '../../../service/groups/lookup.ts'
import { authorizeOutflow, deadLetterOwnerOf } from '../../../service/groups/outflow.ts'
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
import { bounded, listSchema, selectionSchema } from '../../api/schemas.ts'
import { reserveUntilSent } from '../../server/response.ts'
import {
  allowedGroupConfig,
  groupConfigChangeSchema,
  groupInfoJson,
  groupInfoSchema,
} from '../groups/admin.ts'

/** A page ends with the group that reaches either limit. */
const PAGE = { groups: 100, bytes: 1024 * 1024 }
const POSITION_BYTES = 40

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
    createdByKafka: z.boolean().optional().describe('A Kafka consumer has created the group.'),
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
      tags: ['groups'],
      access: 'copy-groups',
      summary: 'Read the consumer groups of a topic, for a backup',
      description:
        'Sorted by name, including the groups of Kafka’s consumers. Each copy shows its group at one moment, with leased ' +
        'records as waiting. Read the groups before the bounds of any partition, so that the backup has all that they have done.',
      request: { params: topicParams, query: pageQuery.pick({ pageToken: true }) },
      responses: {
        200: jsonResponse('A page of groups.', listSchema(groupCopySchema).openapi('GroupCopyList')),
      },
      problems: [...GROUP_CODES, 'invalid-cursor', 'upgrade-unfinished'],
    },
    handle: async (c) => {
      const { ports, principal, meter } = c.env
      const { pageToken } = c.req.valid('query')
      const topic = await findTopic(c.env, c.req.valid('param').topic)
      const after =
        pageToken === undefined
          ? undefined
          : { topic: topic.name, name: decodePageToken(pageToken, GROUP_NAME) }
      const query = { grants: principal.grants, topic, prefix: '', after, limit: PAGE.groups + 1 }
      const { groups, isIncomplete } = await ports.groups.list(query)
      if (isIncomplete)
        throw new SynodError('no-leader', 'Some groups have no coordinator, so the list would be incomplete.')
      const items: z.infer<typeof groupCopySchema>[] = []
      let [count, byteCount] = [0, 0]
      for (const { name } of groups.slice(0, PAGE.groups)) {
        if (byteCount >= PAGE.bytes) break
        count++
        const copy = await ports.groups.copyOf({ topic, name, holder: meter.holder }).catch(unlessDeleted)
        if (copy === undefined) continue
        byteCount += (copy.progress?.length ?? 0) + copy.positions.length * POSITION_BYTES
        items.push(groupCopyJson(name, copy))
      }
      reserveUntilSent(c.env, byteCount)
      meter.pay('readBytesPerSecond', byteCount)
      return c.json({ items, nextPageToken: pageTokenAfter(groups, count, ({ name }) => name) }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'put',
      path: '/v1/topics/{topic}/copy/groups/{group}',
      operationId: 'restoreGroup',
      tags: ['groups'],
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
        const { mode, paused = false, createdByKafka = false } = settings
        const selection = parseSelection(settings.selection ?? {}, 'invalid-field')
        const ref = await findGroupRef(c.env, c.req.valid('param'))
        // The position and the lag of the group would show which records match.
        if (selection !== undefined) authorize(c.env.principal, 'read', { topic: ref.topic.name })
        await authorizeOutflow(c.env, ref)
        const config = allowedGroupConfig(c.env, ref.topic, settings.config)
        c.env.meter.payPartitions(positions.length)
        const deadLetterOwner =
          settings.deadLettersStopped === true ? undefined : deadLetterOwnerOf(c.env, config)
        const copy = { mode, selection, config, deadLetterOwner, paused, positions, createdByKafka, progress }
        return c.json(groupInfoJson(ref.topic, await c.env.ports.groups.restore(ref, copy)), 200)
      }),
  }),
]

function unlessDeleted(error: unknown): undefined {
  if (!hasCode(error, 'group-not-found')) throw error
}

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
