import type { Schemas } from '../../api/types.ts'

/** When the drafted record is to be appended. It holds the fields of all kinds, so that switching between them loses no input. */
export interface Timing {
  readonly kind: 'now' | 'delay' | 'at' | 'cron'
  /** Such as 1h30m. */
  readonly delay: string
  /** Milliseconds since the epoch. NaN while the field is incomplete. */
  readonly atMs: number
  readonly cron: string
  readonly timeZone: string
  /** The name of the schedule. If it is empty, a name is generated. */
  readonly name: string
  /** The parts of an edited schedule that the form cannot show. */
  readonly kept?: { readonly partition?: number | undefined; readonly timestamp?: string | undefined }
}

const HOUR_MS = 3_600_000

export function newTiming(kind: Timing['kind']): Timing {
  return {
    kind,
    delay: '10m',
    atMs: (Math.floor(Date.now() / HOUR_MS) + 1) * HOUR_MS,
    cron: '0 9 * * MON',
    timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone,
    name: '',
  }
}

/** The form's initial values for editing an existing schedule. */
export function timingOfSchedule(schedule: Schemas['Schedule']): Timing {
  const { name, at, cron, timeZone = 'UTC', partition, timestamp } = schedule
  const own = { name, atMs: Date.parse(at), kept: { partition, timestamp } }
  return cron === undefined
    ? { ...newTiming('at'), ...own }
    : { ...newTiming('cron'), ...own, cron, timeZone }
}

/** The API fields that say when a record is due. They have the same names in a query string and in a JSON body. */
export function dueFields({ kind, delay, atMs, cron, timeZone }: Timing): Record<string, string> {
  if (kind === 'at') return { at: new Date(atMs).toJSON()?.replace('.000Z', 'Z') ?? '' }
  return kind === 'cron' ? { cron: cron.trim(), timeZone } : { delay }
}
