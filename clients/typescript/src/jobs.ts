import type { Brokers } from './brokers.ts'
import { callJson, drawKey, JSON_HEADERS, pathOf } from './calls.ts'
import { checked, OPTIONS } from './known-options.ts'
import type { CallOptions } from './options.ts'

/** Names a job. A receipt and a record both fit. */
export interface JobId {
  readonly partition: number
  /** A receipt lacks it only for a very late duplicate. The call then rejects. */
  readonly offset?: number
}

/** What has become of a job. Times are in RFC 3339. */
export interface JobStatus extends Required<JobId> {
  /** `finished` does not prove success: it includes jobs that were dismissed, skipped, or moved to the dead-letter topic. */
  readonly state: 'waiting' | 'running' | 'delayed' | 'parked' | 'finished'
  /** Includes a running attempt. It is 0 for a finished job, about which the group keeps nothing. */
  readonly attempts: number
  /** Why the last attempt failed. */
  readonly reason?: string
  /** The name of the worker that runs it. */
  readonly holder?: string
  readonly leasedAt?: string
  readonly nextAttemptAt?: string
  readonly parkedAt?: string
}

/** The single jobs of one consumer group. */
export class Jobs {
  readonly #brokers: Brokers
  readonly #path: string

  constructor(brokers: Brokers, topic: string, group: string) {
    // As a URL path segment, '..' would address the records of the topic.
    if (/^\.{0,2}$/.test(group)) throw new TypeError(`'${group}' is not the name of a group.`)
    this.#brokers = brokers
    this.#path = `${pathOf(topic)}/groups/${encodeURIComponent(group)}/records`
  }

  /** Rejects with `record-not-in-group` if there is no such job, and with `offset-trimmed` once retention has deleted it. */
  async get({ partition, offset }: JobId, options: CallOptions = {}): Promise<JobStatus> {
    const request = { method: 'GET', path: `${this.#path}/${encodeURIComponent(`${partition}@${offset}`)}` }
    return callJson(this.#brokers, request, checked(options, OPTIONS.call))
  }

  /**
   * Parks the job, so that no further attempt begins. A running attempt loses its lease, but may still complete. Rejects with
   * `record-unchanged` if the job is already finished or parked. It needs the grant `manage` for the topic.
   */
  async cancel({ partition, offset }: JobId, options: CallOptions = {}): Promise<void> {
    const headers = { ...JSON_HEADERS, 'idempotency-key': drawKey() }
    const body = JSON.stringify({ action: 'park', records: [`${partition}@${offset}`] })
    const request = { method: 'POST', path: this.#path, headers, body }
    await callJson(this.#brokers, request, checked(options, OPTIONS.call))
  }
}
