import { createHash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'

import { SynodError } from '../../errors.ts'
import type { Idempotency } from '../../types/record.ts'
import { withoutToolParameters } from '../server/request.ts'

const KEY = /^[\x21-\x7e]{1,255}$/
const PRODUCER_ID = /^[\x21-\x7e]{1,64}$/
const PRODUCER_HEADERS = ['producer-id', 'producer-epoch', 'producer-seq'] as const

/**
 * The fingerprint covers everything that determines the stored records, so reusing a key for a different request is
 * detected. Fingerprints are stored in the log: do not change how they are computed. Errors: 'invalid-parameter'.
 */
export function idempotencyOf(
  request: IncomingMessage,
  search: string,
  body: Buffer,
): Idempotency | undefined {
  const key = single(request, 'idempotency-key')
  const given = PRODUCER_HEADERS.filter((name) => request.headers[name] !== undefined)
  if (given.length === 0) return key === undefined ? undefined : keyed(request, key, search, body)
  if (key !== undefined)
    throw invalid('The request has an Idempotency-Key and a Producer-Id.', 'Use one of the two.')
  if (given.length < PRODUCER_HEADERS.length)
    throw invalid(
      `The request has only ${given.join(', ')}.`,
      'Send Producer-Id, Producer-Epoch and Producer-Seq together.',
    )
  const id = single(request, 'producer-id') ?? ''
  if (!PRODUCER_ID.test(id))
    throw invalid(`'${id.slice(0, 80)}' is not a valid Producer-Id.`, 'Use 1 to 64 visible ASCII characters.')
  return {
    kind: 'producer',
    id,
    epoch: count(request, 'producer-epoch'),
    seq: count(request, 'producer-seq'),
  }
}

/** The text that is hashed for a record without a key. */
export function placementKey(idempotency: Idempotency | undefined): string | undefined {
  if (idempotency === undefined) return undefined
  return idempotency.kind === 'key' ? idempotency.key : idempotency.id
}

/**
 * An ingest may never end, so its body has no fingerprint. Instead its key becomes a producer id, and the lines of each
 * partition get sequence numbers. Clients cannot choose the same id, because it contains a space.
 */
export function ingestProducer(key: string): Idempotency {
  const id = `ingest ${createHash('sha256').update(key).digest('base64url')}`
  return { kind: 'producer', id, epoch: 0, seq: 0 }
}

function keyed(request: IncomingMessage, key: string, search: string, body: Buffer): Idempotency {
  if (!KEY.test(key))
    throw invalid(
      `'${key.slice(0, 80)}' is not a valid Idempotency-Key.`,
      'Use 1 to 255 visible ASCII characters, such as a UUID.',
    )
  const hash = createHash('sha256').update(
    `${(request.url ?? '').split('?', 1)[0]}\n${withoutToolParameters(search)}\n`,
  )
  const { rawHeaders } = request
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const name = (rawHeaders[index] ?? '').toLowerCase()
    if (name === 'content-type' || name.startsWith('record-'))
      hash.update(`${name}:${rawHeaders[index + 1]}\n`)
  }
  return { kind: 'key', key, fingerprint: hash.update('\n').update(body).digest() }
}

function single(request: IncomingMessage, name: string): string | undefined {
  const value = request.headers[name]
  return Array.isArray(value) ? value.join(', ') : value
}

function count(request: IncomingMessage, name: string): number {
  const text = single(request, name) ?? ''
  const value = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN
  if (Number.isSafeInteger(value)) return value
  throw invalid(`'${text.slice(0, 80)}' is not a valid ${name}.`, 'Use a non-negative integer.')
}

export function expectedOffsetOf(request: IncomingMessage): number | undefined {
  return request.headers['expected-offset'] === undefined ? undefined : count(request, 'expected-offset')
}

function invalid(detail: string, hint: string): SynodError {
  return new SynodError('invalid-parameter', detail, { hint })
}
