import { hasCode, SynodError, withSideEffects } from '../../../base/errors.ts'
import type { LightAbort } from '../../../base/time/light-abort.ts'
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
  /** The protocol aborts it when the client has gone, and the service when the caller loses its right or the broker shuts down. */
  readonly signal: LightAbort
  /** See `FirstUse`. */
  readonly from: string | undefined
  /** A missing group is created, unless the worker has used it before. */
  readonly mayCreate: boolean
}

/**
 * Settles earlier deliveries, and leases records. `send` runs in the caller's turn, and throws if it cannot send them. They are then released.
 */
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
    // A wait that was cancelled for a lost right must report that cause.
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
    // With an idempotency key, a retry may already have received the same records. If the release fails, their lease expires.
    if (delivery !== undefined && request.idempotencyKey === undefined)
      await caller.ports.groups.settle(ref, { delivery, rest: { as: 'released' } }).catch(() => undefined)
    throw request.settle === undefined ? error : withSideEffects('The earlier deliveries are settled', error)
  }
}

/** Errors: 'invalid-field' if a record is named twice, and those of `Caller.authorize`, `findGroupRef` and `ConsumerGroups.settle`. */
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

/** Fetches first, so that only the first use of a group costs more than one call. */
async function fetchOrCreate(caller: Caller, ref: GroupRef, request: DeliveryRequest): Promise<Fetched> {
  try {
    return await fetchCharged(caller, ref, request)
  } catch (error) {
    // A worker that was waiting or has a delivery used a group that was deleted. A new one would repeat all its work.
    const isNew =
      hasCode(error, 'group-not-found') && error.facts['deleted'] !== true && request.settle === undefined
    if (!isNew || !request.mayCreate) throw error
  }
  const { id } = await createOnFirstUse(caller, ref, request)
  return fetchCharged(caller, { ...ref, id }, request)
}

/**
 * Charges the records of a fetch to the caller while it reads further ones. A worker without a name is shown by its credentials
 * or its address.
 */
export async function fetchCharged(
  { ports, account, meter }: Caller,
  ref: GroupRef,
  request: Omit<FetchRequest, 'reserve'>,
): Promise<Fetched> {
  const { mode, partitions, limit, bytesMax, waitMs, idempotencyKey, settle, signal } = request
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
      throw new SynodError('invalid-field', `The record ${text} is named twice.`, {
        hint: 'Put each record into one list.',
      })
    seen.add(text)
  }
}
