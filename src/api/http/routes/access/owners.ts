import { z } from '@hono/zod-openapi'

import { ownedWork, transferWork, type OwnedWork } from '../../../service/owned-work.ts'
import { endpoint, type Endpoint } from '../../api/endpoint.ts'
import { INVALID_BODY, json, jsonResponse, UNREACHABLE } from '../../api/responses.ts'
import { count, topicNameSchema } from '../../api/schemas.ts'

const params = z.object({
  owner: z
    .string()
    .regex(
      /^(?:api-key:[\dA-Za-z]{12}|issuer:[\w.-]{1,64}|anonymous|cluster-secret)$/,
      'expected api-key:ID, issuer:NAME, anonymous or cluster-secret',
    )
    .openapi({
      description:
        '`api-key:ID` for an API key and its tokens, `issuer:NAME` for all callers of an issuer, `anonymous` or `cluster-secret`. It need not exist.',
      example: 'api-key:KijqdREQEUr1',
    }),
})

export const ownedWorkSchema = z
  .object({
    transactions: count('The number of open transactions.'),
    schedules: z.array(
      z
        .object({ topic: topicNameSchema, count: count('The number of schedules.') })
        .openapi('OwnedSchedules'),
    ),
    webhooks: z.array(
      z
        .object({ topic: topicNameSchema, name: z.string().describe('The name of the webhook.') })
        .openapi('OwnedWebhook'),
    ),
    deadLetters: z
      .array(
        z
          .object({
            topic: topicNameSchema,
            group: z.string().describe('The name of the group.'),
            deadLetterTopic: topicNameSchema,
          })
          .openapi('OwnedDeadLetters'),
      )
      .describe('The groups whose dead letters are copied with its rights.'),
    incomplete: z
      .boolean()
      .optional()
      .describe(
        'True if there may be more: a shard did not respond, or a change has stopped only some schedules of a topic.',
      ),
  })
  .openapi('OwnedWork', {
    description:
      'When an owner loses its rights, its open transactions are aborted. Its schedules, webhooks and the copying of its dead letters stop, and keep their data. A change of credentials has this as `ended`, unless it ends nothing.',
  })

const transferSchema = z
  .strictObject({
    apiKeyId: z
      .string()
      .regex(/^[\dA-Za-z]{12}$/, 'expected the 12 characters after synod_key_')
      .describe('The id of the API key that becomes the owner.'),
  })
  .openapi('WorkTransfer')

export const OWNER_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/owners/{owner}',
      operationId: 'getOwnedWork',
      tags: ['access'],
      access: 'admin',
      summary: 'Show the work of an owner',
      description: 'This is what a revocation would end, or has stopped.',
      request: { params },
      responses: { 200: jsonResponse('Its work.', ownedWorkSchema) },
    },
    handle: async (c) => c.json(ownedWorkJson(await ownedWork(c.env, c.req.valid('param').owner)), 200),
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/owners/{owner}/transfer',
      operationId: 'transferOwnedWork',
      tags: ['access'],
      access: 'admin',
      summary: 'Give the schedules, webhooks and dead letters of an owner to an API key',
      description:
        'Those that were stopped go on where they were, and records that are overdue are appended at once. The API key needs the ' +
        'grants for all of them. The request is safe to repeat.',
      request: {
        params,
        body: { content: json(transferSchema, { apiKeyId: 'KijqdREQEUr1' }), required: true },
      },
      responses: { 200: jsonResponse('The work that the API key has taken over.', ownedWorkSchema) },
      problems: [
        ...INVALID_BODY,
        ...UNREACHABLE,
        'not-found',
        'topic-not-found',
        'topic-deleted',
        'group-not-found',
        'etag-mismatch',
        'invalid-config',
        'too-many-schedules',
        'not-enough-in-sync',
        'disk-full',
      ],
    },
    handle: async (c) =>
      c.json(
        ownedWorkJson(await transferWork(c.env, c.req.valid('param').owner, c.req.valid('json').apiKeyId)),
        200,
      ),
  }),
]

export function ownedWorkJson(work: OwnedWork): z.infer<typeof ownedWorkSchema> {
  const { transactions, schedules, webhooks, deadLetters, isIncomplete } = work
  return {
    transactions: transactions.length,
    schedules,
    webhooks: webhooks.map(({ topic, name }) => ({ topic, name })),
    deadLetters: deadLetters.map(({ topic, group, target }) => ({ topic, group, deadLetterTopic: target })),
    incomplete: isIncomplete || undefined,
  }
}
