import { encodeBatch, peekBatch } from '../../../src/services/log/records/record-batch.ts'
import { committedBatch } from '../../../src/services/log/records/committed-batch.ts'
import { ENTRY_KIND, type Entry } from '../../../src/consensus/paxos/state.ts'
import type { GroupId } from '../../../src/base/ids.ts'
import type { Idempotency } from '../../../src/services/log/port/record.ts'
import { textRecord } from '../../support/cluster.ts'

/** A batch that must be stored at most once, however often it is sent. */
export interface Request {
  /** Unique within the run. It is also the value of each record. */
  readonly id: number
  readonly group: GroupId
  readonly idempotency: Idempotency | undefined
  readonly recordCount: number
}

/** 'refused' means that nothing was stored. 'unknown' means that the request may have been stored. */
export type Answer =
  | { readonly kind: 'stored'; readonly baseOffset: number | undefined }
  | { readonly kind: 'refused'; readonly leader: number | undefined }
  | { readonly kind: 'unknown' }

/** Each attempt needs a new body, because the leader writes its timestamp into it. */
export function encodeRequest(request: Request): Uint8Array {
  const record = textRecord(String(request.id))
  const records = Array.from({ length: request.recordCount }, () => record)
  return encodeBatch({
    records,
    appendedAtMs: 0,
    idempotency: request.idempotency,
    expectedOffset: undefined,
  })
}

/** Decodes the request in an entry. Returns undefined for control entries. */
export function requestOf(entry: Entry): Omit<Request, 'group'> | undefined {
  if (entry.kind !== ENTRY_KIND.DATA) return undefined
  const { idempotency, recordCount } = peekBatch(entry.body)
  const first = committedBatch(entry.body, 0).records[0]
  return { id: Number(new TextDecoder().decode(first?.value)), idempotency, recordCount }
}
