import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'

import { SynodError } from '../../../base/errors.ts'
import type { Fetched, FetchRequest, GroupRef, Settlement } from '../../../services/groups/port/groups.ts'
import { GROUP_LIMITS, GROUP_MODES } from '../../../services/groups/port/settings.ts'
import { encodeFairly, whileReserving } from '../../service/read/scheduler.ts'
import { createOnFirstUse } from '../../service/groups/lookup.ts'
import { idempotencyKeyOf } from '../../service/produce/plan.ts'
import {
  checkMemberName,
  DELAY_MS_MAX,
  leasedRecordJson,
  recordIdText,
  RELEASE_DELAY_MS,
  workerName,
} from '../records/group-fields.ts'
import { PAGE_BYTES, WAIT_MS_MAX } from '../records/page-bounds.ts'
import { valueHeaders } from '../records/value-headers.ts'
import { admitAgain } from '../server/credentials.ts'
import { topicIdentity, type RequestContext } from '../server/context.ts'
import { disconnectSignal } from '../server/http-connection.ts'
import { watchRequest } from '../../service/shared/long-requests.ts'
import { choice, ClientGone, duration, wholeNumber, type Query } from '../server/request.ts'
import { sendResponse, type FullResponse, reserveUntilSent } from '../server/response.ts'
import { groupRef } from './group-ref.ts'

export const FETCH_RECORDS = { min: 1, default: 10, max: GROUP_LIMITS.recordsPerDelivery }
/** Proxies reject response headers of more than a few KiB. */
export const LOST_IN_HEADER_MAX = 100
const DEFAULT_WAIT_MS = 20_000
const FLAG = ['true', 'false'] as const

interface NamedTopic {
  readonly name: string
  /** See `topicIdentity`. */
  readonly id: string
}

/** POST …/next: one record, with its value as the body. */
export const fetchNext = fetchHandler(1, valueResponse)
/** POST …/fetch: several records as JSON. */
export const fetchRecords = fetchHandler(FETCH_RECORDS.default, jsonResponse)

function fetchHandler(defaultLimit: number, format: (fetched: Fetched, topic: NamedTopic) => FullResponse) {
  return async (
    request: IncomingMessage,
    response: ServerResponse,
    context: RequestContext,
    { query }: { readonly query: Query },
  ): Promise<void> => {
    const ended = watchRequest(context, response, 'poll')
    const wanted = parseFetch(request, query, defaultLimit, disconnectSignal(response, ended))
    const ref = await groupRef(context)
    ended.throwIfAborted()
    const worker = workerName(wanted.worker, ref.holder)
    const fetched = await whileReserving(context.account, (reserve) =>
      fetchOrCreate(context, ref, { ...wanted, worker, reserve }, query),
    ).catch((error: unknown) => {
      // A wait that was cancelled for a lost right must report that cause.
      admitAgain(context)
      throw error
    })
    try {
      const byteCount = fetched.records.reduce((sum, { record }) => sum + record.value.byteLength, 0)
      const topic = { name: ref.topic.name, id: topicIdentity(context, ref.topic) }
      const full = await encodeFairly(context.account, byteCount, () => format(fetched, topic))
      if (response.destroyed) throw new ClientGone('The client disconnected before its records were sent.')
      admitAgain(context)
      reserveUntilSent(context, response, full.body.length)
      sendResponse(response, full)
    } catch (error) {
      // With an idempotency key, a retry may already have received the same records.
      if (wanted.idempotencyKey === undefined) await release(context, ref, fetched)
      throw error
    }
  }
}

function parseFetch(
  request: IncomingMessage,
  query: Query,
  defaultLimit: number,
  signal: AbortSignal,
): FetchRequest {
  // Some clients cannot send a POST without `{}` or `null`. A longer body has options that would be silently ignored.
  if (Number(request.headers['content-length']) > 'null'.length)
    throw new SynodError('invalid-parameter', 'This request takes no body.', {
      hint: 'Put the options into the query, such as ?mode=queue&wait=20s.',
    })
  const worker = query.get('member')
  if (worker !== undefined) checkMemberName(worker)
  choice(query, 'create', FLAG)
  return {
    worker,
    mode: choice(query, 'mode', GROUP_MODES),
    limit: wholeNumber(query, 'limit', FETCH_RECORDS) ?? defaultLimit,
    bytesMax: wholeNumber(query, 'maxBytes', PAGE_BYTES) ?? PAGE_BYTES.default,
    waitMs: duration(query, 'wait', WAIT_MS_MAX) ?? DEFAULT_WAIT_MS,
    idempotencyKey: idempotencyKeyOf(request),
    settle: parseSettlements(query),
    signal,
  }
}

/** A delivery may be empty, so that the first request of a loop needs no special case. */
function parseSettlements(query: Query): Settlement[] | undefined {
  const delayMs = duration(query, 'delay', DELAY_MS_MAX)
  const park = choice(query, 'park', FLAG) === 'true' || undefined
  const outcomes = [
    { as: 'done' },
    { as: 'failed', delayMs, reason: query.get('reason'), park },
    { as: 'released', delayMs: delayMs ?? RELEASE_DELAY_MS },
  ] as const
  const settlements = outcomes
    .map((rest) => ({ delivery: query.get(rest.as) ?? '', rest }))
    .filter(({ delivery }) => delivery !== '')
  if (new Set(settlements.map(({ delivery }) => delivery)).size < settlements.length)
    throw new SynodError('invalid-parameter', 'The query gives one delivery two outcomes.', {
      hint: 'Use POST …/settle to give its records different outcomes.',
    })
  return settlements.length === 0 ? undefined : settlements
}

/** Fetches first, so that only the first use of a group costs more than one call. */
async function fetchOrCreate(
  context: RequestContext,
  ref: GroupRef,
  wanted: FetchRequest,
  query: Query,
): Promise<Fetched> {
  try {
    return await context.ports.groups.fetch(ref, wanted)
  } catch (error) {
    if (!(error instanceof SynodError) || error.code !== 'group-not-found') throw error
    // A worker that was waiting or has a delivery used a group that was deleted. A new one would repeat all its work.
    if (error.facts['deleted'] === true || wanted.settle !== undefined || query.get('create') === 'false')
      throw error
  }
  const { id } = await createOnFirstUse(context, ref, { mode: wanted.mode, from: query.get('from') })
  return context.ports.groups.fetch({ ...ref, id }, wanted)
}

/** Frees records that were never sent. If that fails, their lease expires. */
async function release({ ports }: RequestContext, ref: GroupRef, { delivery }: Fetched): Promise<void> {
  if (delivery !== undefined)
    await ports.groups.settle(ref, { delivery, rest: { as: 'released' } }).catch(() => undefined)
}

function valueResponse(fetched: Fetched, topic: NamedTopic): FullResponse {
  const [leased] = fetched.records
  const headers = deliveryHeaders(fetched)
  if (leased === undefined) return { status: 204, headers, body: '' }
  const { partition, record, attempt, source, fence } = leased
  Object.assign(headers, valueHeaders(partition, record), {
    'Synod-Attempt': attempt,
    'Synod-Source': source,
    'Synod-Topic-Id': topic.id,
  })
  if (fence !== undefined) headers['Synod-Fence'] = fence
  // A plain read returns 204 for a tombstone. Here that status means that there is nothing to settle.
  if (record.form === 'tombstone')
    Object.assign(headers, { 'Record-Tombstone': 'true', 'Content-Type': 'application/octet-stream' })
  // The value is a view. Without a copy, a slow client would keep the whole batch in memory.
  return { status: 200, headers, body: Buffer.from(record.value) }
}

function jsonResponse(fetched: Fetched, topic: NamedTopic): FullResponse {
  const { delivery, leaseMs, why, lost, records } = fetched
  const head = JSON.stringify({
    delivery,
    leaseMs,
    topicId: topic.id,
    why,
    lost: lost.length > 0 ? lost.map(recordIdText) : undefined,
  })
  const lines = records.map((record) => leasedRecordJson(topic.name, record))
  const headers = { ...deliveryHeaders(fetched), 'Content-Type': 'application/json' }
  return { status: 200, headers, body: `${head.slice(0, -1)},"records":[${lines.join(',')}]}` }
}

function deliveryHeaders({ delivery, leaseMs, why = 'no-records', lost }: Fetched): OutgoingHttpHeaders {
  const headers: OutgoingHttpHeaders =
    delivery === undefined ? { 'Synod-Why': why } : { 'Synod-Delivery': delivery, 'Synod-Lease-Ms': leaseMs }
  if (lost.length > 0) headers['Synod-Lost'] = lost.slice(0, LOST_IN_HEADER_MAX).map(recordIdText).join(',')
  return headers
}
