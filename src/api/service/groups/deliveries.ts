import { invalidField, hasCode, withSideEffects } from '../../../base/errors.ts'
import type { LightAbortController } from '../../../base/time/light-abort.ts'
import type { Topic } from '../../../base/topic.ts'
import type {
  Fetched,
  FetchRequest,
  GroupRef,
  Settled,
  Settlement,
} from '../../../services/groups/port/groups.ts'
import { GROUP_LIMITS } from '../../../services/groups/port/settings.ts'
import type { RecordId } from '../../../services/groups/port/status.ts'
import type { Caller } from '../caller.ts'
import { encodingTurn } from '../read/scheduler.ts'
import { draining } from '../service.ts'
import { consumeNeed, createOnFirstUse, findGroupRef, type GroupAddress } from './lookup.ts'

/** The longest delay that a worker can request for a failed record: 12 hours. */
export const DELAY_MS_MAX = 43_200_000
/** How long a released record waits by default. Without a delay, a worker that cannot take it yet would spin. */
export const RELEASE_DELAY_MS = 1_000

export interface DeliveryRequest extends Omit<FetchRequest, 'reserve'> {
  /** Cancels the fetch. It is aborted when the client disconnects, the caller loses its right, or the broker shuts down. */
  readonly signal: LightAbortController
  /** Where the group starts if this fetch creates it. Default: earliest. */
  readonly from: string | undefined
  /** Whether this fetch may create the group if it does not exist. */
  readonly mayCreate: boolean
}

/** Settles earlier deliveries, leases new records, and passes them to `send`. If `send` throws, the records are released. */
export async function fetchDelivery(
  caller: Caller,
  name: GroupAddress,
  request: DeliveryRequest,
  send: (fetched: Fetched, topic: Topic) => void,
): Promise<void> {
  const need = consumeNeed(name)
  caller.authorize(need)
  const ref = await findGroupRef(caller, name)
  if (caller.service.closing.aborted) throw draining()
  const release = caller.abortWhenEnded(need, request.signal)
  let fetched: Fetched
  try {
    fetched = await fetchOrCreate(caller, ref, request)
  } catch (error) {
    // If the fetch was cancelled because the caller lost its right, throw that error instead.
    caller.authorizeAgain(need)
    throw error
  } finally {
    release()
  }
  try {
    const byteCount = fetched.records.reduce((sum, { record }) => sum + record.value.byteLength, 0)
    await encodingTurn(caller.account, byteCount)
    caller.authorizeAgain(need)
    send(fetched, ref.topic)
  } catch (error) {
    const { delivery } = fetched
    // Release the records that were leased but not sent; if that fails, their lease expires. Skip this if the fetch has an idempotency key,
    // because a retry of the fetch may have received the same delivery.
    if (delivery !== undefined && request.idempotencyKey === undefined)
      await caller.ports.groups.settle(ref, { delivery, rest: { as: 'released' } }).catch(() => undefined)
    throw request.settle === undefined ? error : withSideEffects('The earlier deliveries are settled', error)
  }
}

/** Marks the records of a delivery as done, failed or released. Throws 'invalid-field' if a record is named twice. */
export async function settleDelivery(
  caller: Caller,
  name: GroupAddress,
  settlement: Settlement,
): Promise<Settled> {
  const need = consumeNeed(name)
  caller.authorize(need)
  checkDistinct(namedRecords(settlement))
  const ref = await findGroupRef(caller, name)
  caller.authorize(need)
  return caller.ports.groups.settle(ref, settlement)
}

/** Fetches, and creates the group only if it turns out to be missing. A fetch from an existing group thus costs a single call. */
async function fetchOrCreate(caller: Caller, ref: GroupRef, request: DeliveryRequest): Promise<Fetched> {
  try {
    return await fetchCharged(caller, ref, request)
  } catch (error) {
    // Create a missing group only if it is new. If it vanished during this fetch, or the fetch acks an earlier delivery, it was deleted,
    // and recreating it would process all records again.
    const isNew =
      hasCode(error, 'group-not-found') && error.facts['deleted'] !== true && request.settle === undefined
    if (!isNew || !request.mayCreate) throw error
  }
  const { id } = await createOnFirstUse(caller, ref, request)
  return fetchCharged(caller, { ...ref, id }, request)
}

/** Fetches records, and charges their memory to the caller meanwhile. An unnamed worker is named after its credentials or address. */
export async function fetchCharged(
  { ports, account, meter }: Caller,
  ref: GroupRef,
  request: Omit<FetchRequest, 'reserve'>,
): Promise<Fetched> {
  const { mode, partitions, limit, bytesMax, waitMs, idempotencyKey, followUp, settle, signal } = request
  const worker =
    request.worker ?? ref.holder?.caller.replace(/[^ -~]/g, '?').slice(0, GROUP_LIMITS.memberBytes)
  const claim = account.claim('responses')
  const reserve = (byteCount: number): boolean => !account.isEnded && claim.take(byteCount)
  try {
    const fetched = await ports.groups.fetch(ref, {
      mode,
      worker,
      partitions,
      limit,
      bytesMax,
      waitMs,
      idempotencyKey,
      followUp,
      settle,
      signal,
      reserve,
    })
    if (fetched.scannedBytes !== undefined) meter.pay('readBytesPerSecond', fetched.scannedBytes)
    return fetched
  } finally {
    claim.release()
  }
}

export function recordIdText({ partition, offset }: RecordId): string {
  return `${partition}@${offset}`
}

export function namedRecords(outcomes: Pick<Settlement, 'done' | 'failed' | 'released'>): RecordId[] {
  const { done = [], failed = [], released = [] } = outcomes
  return [...done, ...failed, ...released]
}

/** Errors: 'invalid-field' if a request names a record twice, which could give it two outcomes. */
export function checkDistinct(records: readonly RecordId[]): void {
  const seen = new Set<string>()
  for (const text of records.map(recordIdText)) {
    if (seen.has(text))
      throw invalidField(`The record ${text} is named twice.`, 'Put each record into one list.')
    seen.add(text)
  }
}
