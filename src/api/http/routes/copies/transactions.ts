import { z } from '@hono/zod-openapi'

import { readTransactionCut } from '../../../service/transactions/open-transactions.ts'
import { endpoint } from '../../api/endpoint.ts'
import { jsonResponse, UNREACHABLE } from '../../api/responses.ts'
import { count } from '../../api/schemas.ts'

const cutSchema = z
  .object({
    shards: z
      .array(
        z.object({
          lastSerial: count('The serial of the latest transaction that has begun.'),
          uncommitted: z
            .array(count('A serial.'))
            .readonly()
            .describe('The transactions up to `lastSerial` that are open, or are being aborted.'),
        }),
      )
      .readonly()
      .describe(
        'A transaction belongs to the shard `producerId % 6`. Empty if there has never been a transaction.',
      ),
  })
  .openapi('CopyCut')

export const TRANSACTION_CUT_ENDPOINT = endpoint({
  route: {
    method: 'get',
    path: '/v1/copy/transactions',
    operationId: 'getCopyCut',
    tags: ['tools'],
    access: 'credentials',
    summary: 'Show which transactions a backup must hold',
    description:
      'Linearizable. A backup holds all records of the transactions that were committed at this moment, and none of the others. ' +
      'The response has only numbers, and names no topic and no caller.',
    responses: { 200: jsonResponse('The state of each shard of transactions.', cutSchema) },
    problems: UNREACHABLE,
  },
  handle: async (c) => c.json({ shards: await readTransactionCut(c.env) }, 200),
})
