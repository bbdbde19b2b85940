import { randomUUID } from 'node:crypto'
import { sh } from '../../base/codec/shell-word.ts'
import type { Schemas } from 'synod-client/api'
import { durationText } from '../../base/time/duration.ts'
import { SCHEDULE_NAME } from '../../services/schedules/port/name.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { checkedSegment } from './calls.ts'
import { dataOf, type ClusterClient } from './cluster-client.ts'
import { isOutcomeUnknown } from './errors.ts'
import { inheritedTrace } from './trace.ts'

/** The options that say when a record is due. The broker checks their values. */
export interface DueOptions {
  readonly delay?: string
  readonly at?: string
  readonly cron?: string
  readonly timeZone?: string
}

/** The path parameters of a schedule's operations. Errors: `usage`. */
export function schedulePath(topic: string, schedule: string) {
  if (SCHEDULE_NAME.test(schedule)) return { topic: checkedSegment(topic), schedule }
  throw new CommandError(EXIT.usage, `'${schedule}' is not a valid name for a schedule.`, {
    hint: 'Use up to 200 letters, digits and _ . : @ -, and begin with a letter or a digit.',
  })
}

/** Creates or replaces a schedule, idempotently. `record` is JSON source text, so that its value is sent byte for byte. */
export async function storeSchedule(
  { api }: ClusterClient,
  path: ReturnType<typeof schedulePath>,
  record: string,
  { delay, at, cron, timeZone }: DueOptions,
): Promise<{ readonly receipt: Schemas['ScheduleReceipt']; readonly line: string }> {
  const call = api.PUT('/v1/topics/{topic}/schedules/{schedule}', {
    params: { path },
    headers: { 'idempotency-key': randomUUID(), ...inheritedTrace() },
    body: {},
    bodySerializer: () => `${JSON.stringify({ delay, at, cron, timeZone }).slice(0, -1)},${record.slice(1)}`,
  })
  const receipt = await dataOf(call).catch((error: unknown) => {
    if (!isOutcomeUnknown(error)) throw error
    const hint = sh`To find out: synod schedule show ${path.topic} ${path.schedule}`
    throw new CommandError(EXIT.refused, error.message, { hint, cause: error })
  })
  const verb = (await call).response.status === 200 && !receipt.duplicate ? 'Replaced' : 'Created'
  return {
    receipt,
    line: `${verb} schedule ${path.schedule} of ${path.topic}. It is due ${dueText(receipt.at)}.`,
  }
}

/** Such as 'at 2030-01-31T09:00:00Z (in 10 min)'. */
export function dueText(at: string): string {
  return `at ${wholeSeconds(at)} (${distanceText(at)})`
}

export function wholeSeconds(time: string): string {
  return time.replace(/\.\d+Z$/, 'Z')
}

export function distanceText(at: string): string {
  const inMs = Date.parse(at) - Date.now()
  if (Math.abs(inMs) < 1_000) return 'now'
  return inMs > 0 ? `in ${durationText(inMs)}` : `${durationText(-inMs)} ago`
}
