import { SynodError } from '../../../base/errors.ts'
import type { LeasedRecord } from '../../../services/groups/port/groups.ts'
import { GROUP_LIMITS } from '../../../services/groups/port/settings.ts'
import type { RecordId } from '../../../services/groups/port/status.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import { TOPIC_NAME, TOPIC_NAME_HINT } from '../../../base/topic.ts'
import { recordJson } from './record-json.ts'

export const MEMBER_NAME = new RegExp(`^[A-Za-z0-9_][A-Za-z0-9._-]{0,${GROUP_LIMITS.memberBytes - 1}}$`)
/** Fifteen digits are always a safe integer. */
export const RECORD_ID = /^(\d{1,5})@(\d{1,15})$/
/** The highest offset that `RECORD_ID` can name. */
export const OFFSET_MAX = 10 ** 15 - 1
const RECORD_ID_HINT = 'Name a record as partition@offset, such as "0@17".'
/** The longest delay that a worker can request for a failed record: 12 hours. */
export const DELAY_MS_MAX = 43_200_000
/** How long a released record waits by default. Without a delay, a worker that cannot take it yet would spin. */
export const RELEASE_DELAY_MS = 1_000

/** Errors: 'invalid-parameter'. */
export function checkGroupName(name: string): void {
  if (TOPIC_NAME.test(name)) return
  throw new SynodError('invalid-parameter', `'${name.slice(0, 260)}' is not a valid group name.`, {
    hint: TOPIC_NAME_HINT,
  })
}

/** Errors: 'invalid-parameter'. */
export function checkMemberName(name: string): void {
  if (MEMBER_NAME.test(name)) return
  throw new SynodError('invalid-parameter', `'${name.slice(0, 80)}' is not a valid member name.`, {
    hint: `Use 1 to ${GROUP_LIMITS.memberBytes} letters, digits, dots, underscores and dashes. Begin with a letter or a digit.`,
  })
}

/** Names the holder of a delivery: by the name that the worker chose, or else by its credentials or address. */
export function workerName(member: string | undefined, holder: Holder | undefined): string | undefined {
  return member ?? holder?.caller.replace(/[^ -~]/g, '?').slice(0, GROUP_LIMITS.memberBytes)
}

/** Errors: 'invalid-field'. */
export function parseRecordId(text: string): RecordId {
  const match = RECORD_ID.exec(text)
  if (match !== null) return { partition: Number(match[1]), offset: Number(match[2]) }
  throw new SynodError('invalid-field', `'${text.slice(0, 80)}' does not name a record.`, {
    hint: RECORD_ID_HINT,
  })
}

export function recordIdText({ partition, offset }: RecordId): string {
  return `${partition}@${offset}`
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

/** Like `recordJson`, with `attempt`, `source` and, in ordered mode, `fence`. */
export function leasedRecordJson(
  topicName: string,
  { partition, record, attempt, source, fence }: LeasedRecord,
): string {
  return withMembers(recordJson(topicName, partition, record), { attempt, source, fence })
}

/** Adds members to a JSON object without parsing it, which would change a record's value. Neither may be empty. */
export function withMembers(json: string, members: object): string {
  return `${json.slice(0, -1)},${JSON.stringify(members).slice(1)}`
}
