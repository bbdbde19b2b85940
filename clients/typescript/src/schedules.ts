import { stringifyJson } from './exact-json.ts'
import type { Brokers } from './brokers.ts'
import { callJson, drawKey, JSON_HEADERS, pathOf, queryOf } from './calls.ts'
import { checked, OPTIONS } from './known-options.ts'
import type { CallOptions } from './options.ts'
import { SynodProblem } from './problem.ts'
import type { RecordInput } from './records.ts'

export type ScheduledRecord = Omit<RecordInput, 'expectedKeyOffset'>

/** When a record is due. A time in the past means now. A text is RFC 3339, with an offset. */
export type Due = { readonly delayMs: number } | { readonly at: Date | string }

/** `cron` has five fields, as in '0 9 * * MON'. `timeZone` is an IANA name, and UTC by default. */
export type Timing = Due | { readonly cron: string; readonly timeZone?: string | undefined }

/** Identifies a schedule, which is durable on a majority. */
export interface ScheduleReceipt {
  readonly topic: string
  /** The name of the schedule. */
  readonly schedule: string
  /** When the record is due, in RFC 3339. */
  readonly at: string
  readonly duplicate: boolean
}

/** Only a caller that may read the topic gets the fields of the record. */
export interface Schedule extends ScheduledRecord {
  readonly name: string
  /** When the record is due next, in RFC 3339. */
  readonly at: string
  readonly cron?: string
  readonly timeZone?: string
}

export interface PutScheduleOptions extends CallOptions {
  /** Repeating a call with the same key takes effect once, until 10 minutes after the schedule has ended. Default: a random key. */
  readonly idempotencyKey?: string | undefined
}

/** The records that wait for their time in one topic. Each is appended exactly once when it is due. */
export class Schedules {
  readonly #brokers: Brokers
  readonly #path: string

  constructor(brokers: Brokers, topic: string) {
    this.#brokers = brokers
    this.#path = `${pathOf(topic)}/schedules`
  }

  /** Creates or replaces the schedule with this name. Its retries schedule nothing twice. */
  async put(
    name: string,
    record: ScheduledRecord,
    timing: Timing,
    options: PutScheduleOptions = {},
  ): Promise<ScheduleReceipt> {
    const { idempotencyKey = drawKey() } = checked(options, OPTIONS.putSchedule)
    const { delayMs, ...others } = checked(timing, OPTIONS.timing) as { readonly delayMs?: number }
    const delay = delayMs === undefined ? undefined : `${Math.max(0, Math.ceil(delayMs))}ms`
    const headers = { ...JSON_HEADERS, 'idempotency-key': idempotencyKey }
    const body = stringifyJson({ ...record, ...others, delay })
    return callJson(this.#brokers, { method: 'PUT', path: this.#pathOf(name), headers, body }, options)
  }

  /** Undefined if there is none. A schedule without `cron` is gone once its record is appended. */
  async get(name: string, options: CallOptions = {}): Promise<Schedule | undefined> {
    try {
      const request = { method: 'GET', path: this.#pathOf(name) }
      return await callJson(this.#brokers, request, checked(options, OPTIONS.call))
    } catch (error) {
      if (error instanceof SynodProblem && error.code === 'schedule-not-found') return undefined
      throw error
    }
  }

  /** Yields the schedules by due time. One whose time changes meanwhile may come twice, or not at all. */
  async *list(options: CallOptions = {}): AsyncGenerator<Schedule, void, void> {
    checked(options, OPTIONS.call)
    let pageToken: string | undefined
    do {
      const request = { method: 'GET', path: this.#path + queryOf({ pageToken }) }
      const page = await callJson<{ items: Schedule[]; nextPageToken?: string }>(
        this.#brokers,
        request,
        options,
      )
      yield* page.items
      pageToken = page.nextPageToken
    } while (pageToken !== undefined)
  }

  /** Cancels a schedule. Returns false if its record was already appended; ten minutes later, rejects with `schedule-not-found`. */
  async cancel(name: string, options: CallOptions = {}): Promise<boolean> {
    const request = { method: 'DELETE', path: this.#pathOf(name) }
    const { outcome } = await callJson<{ outcome: string }>(
      this.#brokers,
      request,
      checked(options, OPTIONS.call),
    )
    return outcome === 'cancelled'
  }

  /** Makes the schedule due now. It is not retried after an unknown outcome, because a recurring schedule would run twice. */
  async run(name: string, options: CallOptions = {}): Promise<ScheduleReceipt> {
    const request = { method: 'POST', path: `${this.#pathOf(name)}/run` }
    return callJson(this.#brokers, request, checked(options, OPTIONS.call), false)
  }

  #pathOf(name: string): string {
    // As a URL path segment, '', '.' or '..' would address the list of schedules or the topic.
    if (/^\.{0,2}$/.test(name)) throw new TypeError(`'${name}' is not the name of a schedule.`)
    return `${this.#path}/${encodeURIComponent(name)}`
  }
}
