import { z } from '@hono/zod-openapi'

import { timeText } from '../../../base/time/timestamp.ts'
import {
  parseTransactionName,
  TRANSACTION_NAME,
  transactionName,
} from '../../../services/log/port/transaction.ts'
import type { UnfinishedTransaction } from '../../../services/transactions/port/transactions.ts'
import { abortTransaction, listUnfinished } from '../../service/transactions/open-transactions.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { decodePageToken, LIST_LIMIT, pageQuery, pageTokenAfter } from '../api/paging.ts'
import { jsonResponse, UNREACHABLE } from '../api/responses.ts'
import { count, listSchema, ownerSchema, partitionNumber, time, topicNameSchema } from '../api/schemas.ts'

const nameSchema = z
  .string()
  .regex(TRANSACTION_NAME, 'expected a name from GET /v1/transactions, such as 8x2k1f9a3c-17')
  .openapi({ description: 'Names one transaction, and never a later one.', example: '8x2k1f9a3c-17' })

const transactionSchema = z
  .object({
    name: nameSchema,
    transactionalId: z.string().optional().describe('The `transactional.id` of its Kafka producer.'),
    owner: ownerSchema
      .optional()
      .describe('The caller that began it. Omitted if a broker did, to append scheduled records.'),
    state: z
      .enum(['open', 'committing', 'aborting'])
      .describe('After `open`, it is decided, and waits until all its partitions know that.'),
    startedAt: time('When it began.'),
    timeoutMs: count('It is aborted when it has been open for this long.'),
    partitions: z
      .array(z.object({ topic: topicNameSchema, partition: partitionNumber }).openapi('TransactionPartition'))
      .describe('Those that it writes to, of the topics that the caller may see.'),
    groups: z
      .array(
        z
          .object({ topic: topicNameSchema, group: z.string().describe('The name of the group.') })
          .openapi('TransactionGroup'),
      )
      .describe('Those that its Kafka producer has sent offsets for, and that the caller may see.'),
  })
  .openapi('OpenTransaction')

export const OPEN_TRANSACTION_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/transactions',
      operationId: 'listTransactions',
      tags: ['transactions'],
      access: 'credentials',
      summary: 'List the transactions that have not ended',
      description:
        'They hold back the readers of their partitions. A caller sees its own, those of the ids that it has `transact` for, and ' +
        'those in the topics that it may manage. With `observe` it sees all.',
      request: {
        query: pageQuery.extend({
          topic: topicNameSchema
            .optional()
            .describe(
              'List only those that write to this topic, or have sent offsets for one of its groups.',
            ),
        }),
      },
      responses: {
        200: jsonResponse(
          'A page of transactions.',
          listSchema(transactionSchema).openapi('OpenTransactionList'),
        ),
      },
      problems: ['invalid-cursor', 'forbidden', ...UNREACHABLE],
    },
    handle: async (c) => {
      const { topic, limit = LIST_LIMIT.default, pageToken } = c.req.valid('query')
      const after =
        pageToken === undefined
          ? undefined
          : parseTransactionName(decodePageToken(pageToken, TRANSACTION_NAME))
      const found = await listUnfinished(c.env, { topic, after }, limit + 1)
      const nextPageToken = pageTokenAfter(found, limit, transactionName)
      return c.json({ items: found.slice(0, limit).map(transactionJson), nextPageToken }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/transactions/{transaction}/abort',
      operationId: 'abortTransaction',
      tags: ['transactions'],
      access: 'credentials',
      isAudited: true,
      summary: 'Abort an open transaction',
      description:
        'No reader gets its records, and the readers behind it go on. Its producer gets the same error as after a timeout. ' +
        'The caller must own it, or have `transact` for its id, `manage` for one of its topics, or `operate`.',
      request: { params: z.object({ transaction: nameSchema }) },
      responses: { 200: jsonResponse('Aborted.', transactionSchema) },
      problems: ['not-found', 'forbidden', 'transaction-ended', ...UNREACHABLE],
    },
    handle: async (c) => {
      const aborted = await abortTransaction(c.env, parseTransactionName(c.req.valid('param').transaction))
      c.env.changes?.set('transactionalId', aborted.id).set('owner', aborted.owner?.id)
      return c.json(transactionJson(aborted), 200)
    },
  }),
]

function transactionJson(transaction: UnfinishedTransaction): z.infer<typeof transactionSchema> {
  const { id, owner, state, startedAtMs, timeoutMs, partitions, groups } = transaction
  return {
    name: transactionName(transaction),
    transactionalId: id,
    owner: owner?.id,
    state,
    startedAt: timeText(startedAtMs),
    timeoutMs,
    partitions: [...partitions],
    groups: [...groups],
  }
}
