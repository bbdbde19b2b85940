// The state of single records of a group, and the actions on them, for a caller that has been authorized.
import { SynodError } from '../../../base/errors.ts'
import type { GroupRef, RecordSelection } from '../../../services/groups/port/groups.ts'
import {
  RECORD_ACTIONS,
  type JobStatus,
  type RecordAction,
  type RecordId,
} from '../../../services/groups/port/status.ts'
import type { Caller } from '../caller.ts'
import { recordIdText } from './deliveries.ts'
import { authorizeOutflow } from './outflow.ts'

export function readJobStatus({ ports, meter }: Caller, ref: GroupRef, record: RecordId): Promise<JobStatus> {
  meter.payPartitions(ref.topic.partitions.length)
  return ports.groups.job(ref, record)
}

/** Resolves with the number of records that the action applied to. Error: 'record-unchanged' if it applied to none of the named ones. */
export async function actOnRecords(
  caller: Caller,
  ref: GroupRef,
  { action, idempotencyKey }: { readonly action: RecordAction; readonly idempotencyKey: string | undefined },
  records: readonly RecordId[] | RecordSelection,
): Promise<number> {
  const named = 'state' in records ? [] : records
  if (action === 'park') {
    await authorizeOutflow(caller, ref)
    // Each waiting record is looked up in the log.
    if (named.length > 1) caller.meter.pay('requestsPerSecond', named.length - 1)
  }
  const changed = await caller.ports.groups.act(ref, action, records, idempotencyKey)
  caller.meter.payScan(changed)
  if (changed > 0 || named[0] === undefined) return changed
  const why = await whyUnchanged(caller, ref, action, named[0])
  const others = named.length > 1 ? ' The action applies to none of the other records either.' : ''
  throw new SynodError('record-unchanged', `Nothing was changed: ${why}${others}`)
}

async function whyUnchanged(
  caller: Caller,
  ref: GroupRef,
  action: RecordAction,
  id: RecordId,
): Promise<string> {
  const name = recordIdText(id)
  const refusal =
    action === 'park' ? `${name} cannot be parked.` : `${name} is not ${RECORD_ACTIONS[action][0]}.`
  try {
    const { state } = await readJobStatus(caller, ref, id)
    if (action !== 'park') return `${refusal} It is ${state}.`
    if (state === 'parked' || state === 'finished') return `${name} is already ${state}.`
    return (await caller.ports.groups.find(ref))?.mode === 'ordered'
      ? `${refusal} It is ${state}, but an ordered group parks only the first unfinished record of a partition, and none that a transaction holds.`
      : `${refusal} It is ${state}, but an open transaction or a seek holds it. Try again when that has ended.`
  } catch (error) {
    if (!(error instanceof SynodError)) throw error
    return `${refusal} ${error.message}`
  }
}
