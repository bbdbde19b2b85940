import { createHash } from 'node:crypto'
import { z } from '@hono/zod-openapi'

import { invalidParameter } from '../../../base/errors.ts'
import type { Idempotency } from '../../../services/log/port/record.ts'
import type { AppendOptions } from '../../service/produce/plan.ts'
import type { ApiRequest } from '../server/context.ts'
import { withoutToolParameters } from '../server/request.ts'
import { flagParameter, idempotencyKey, wholeNumberText } from './parameters.ts'
import { producerIdSchema } from './schemas.ts'

const PRODUCER_HEADERS = ['producer-id', 'producer-epoch', 'producer-seq'] as const

const integerHeader = (description: string) =>
  wholeNumberText(Number.MAX_SAFE_INTEGER, 'Use a non-negative integer.')
    .optional()
    .openapi({ type: 'integer', format: 'int64', minimum: 0, description })

export const idempotencyHeaders = z.object({
  'idempotency-key': idempotencyKey.describe(
    'Makes retries of this request safe for 10 minutes (the topic’s `dedupWindowMs`), unless partitions are ' +
      'added in between. The key of an ingest does not expire by time: each partition remembers its last 10,000 ' +
      'producers and ingest keys.',
  ),
  'producer-id': producerIdSchema
    .optional()
    .describe('Identifies a producer. With Producer-Epoch and Producer-Seq, it makes retries safe.'),
  'producer-epoch': integerHeader('A higher epoch fences producers with the same id and a lower epoch.'),
  'producer-seq': integerHeader('The sequence number of the first record. It starts at 0 in each partition.'),
  'producer-gaps': flagParameter(
    'Stores the output of a consumed record once. Producer-Seq then numbers the whole request, may skip ' +
      'numbers, and continues across epochs.',
  ),
  'expected-offset': integerHeader('Append only if the first record gets this offset.'),
})

type IdempotencyHeaders = z.output<typeof idempotencyHeaders>

/** Reads the idempotency and Expected-Offset headers into append options. Errors: 'invalid-parameter' if they contradict each other. */
export function appendOptionsOf(
  request: ApiRequest,
  headers: IdempotencyHeaders,
  acks: AppendOptions['acks'] = 'majority',
): AppendOptions {
  return { acks, idempotency: idempotencyOf(request, headers), expectedOffset: headers['expected-offset'] }
}

/** Like `appendOptionsOf`, but rejects If-Match and If-None-Match. Ignoring them would make a conditional write unconditional. */
export function plainOptionsOf(
  request: ApiRequest,
  headers: IdempotencyHeaders,
  acks?: AppendOptions['acks'],
): AppendOptions {
  const sent = request.incoming.headers
  if (sent['if-match'] === undefined && sent['if-none-match'] === undefined)
    return appendOptionsOf(request, headers, acks)
  throw invalidParameter(
    'A produce takes neither If-Match nor If-None-Match.',
    'Send the condition with PUT /v1/topics/{topic}/values/{key}, or as `expectedKeyOffset` of a record in a batch.',
  )
}

function idempotencyOf(request: ApiRequest, headers: IdempotencyHeaders): Idempotency | undefined {
  const { 'idempotency-key': key, 'producer-id': id, 'producer-epoch': epoch, 'producer-seq': seq } = headers
  const gaps = headers['producer-gaps'] === true
  if ((id ?? epoch ?? seq) === undefined) {
    if (!gaps)
      return key === undefined ? undefined : { kind: 'key', key, fingerprint: requestFingerprint(request) }
    throw invalidParameter(
      'The request has Producer-Gaps, but no producer.',
      'Add Producer-Id, Producer-Epoch and Producer-Seq.',
    )
  }
  if (key !== undefined)
    throw invalidParameter('The request has an Idempotency-Key and a Producer-Id.', 'Use one of the two.')
  if (id !== undefined && epoch !== undefined && seq !== undefined)
    return { kind: 'producer', id, epoch, seq, ...(gaps && { gaps }) }
  throw invalidParameter(
    `The request has only ${PRODUCER_HEADERS.filter((name) => headers[name] !== undefined).join(', ')}.`,
    'Send Producer-Id, Producer-Epoch and Producer-Seq together.',
  )
}

/**
 * Hashes everything that determines the stored records, to detect an idempotency key that is reused for a different request. Fingerprints
 * are stored in the log: do not change how they are computed.
 */
export function requestFingerprint({ incoming: { url = '', rawHeaders }, search, body }: ApiRequest): Buffer {
  const hash = createHash('sha256').update(`${url.split('?', 1)[0]}\n${withoutToolParameters(search)}\n`)
  const headers: (readonly [name: string, value: string | undefined])[] = []
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const name = (rawHeaders[index] ?? '').toLowerCase()
    if (name === 'content-type' || name.startsWith('record-')) headers.push([name, rawHeaders[index + 1]])
  }
  // Sort by name, so that a retry has the same hash even if a browser or proxy has reordered its headers.
  headers.sort(([one], [other]) => (one < other ? -1 : one > other ? 1 : 0))
  for (const [name, value] of headers) hash.update(`${name}:${value}\n`)
  return hash.update('\n').update(body).digest()
}
