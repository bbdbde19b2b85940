import { decodeToken } from '../../../../src/services/groups/delivery-token.ts'
import type { Fetched, Settled, Settlement } from '../../../../src/services/groups/port/groups.ts'
import type { RecordId } from '../../../../src/services/groups/port/status.ts'
import type { WorkOperation } from '../../../support/history/groups/operation.ts'
import { CLOCK_MARGIN } from '../../../support/history/groups/record-checks.ts'
import type { TestedGroup } from '../tested-group.ts'
import type { Caller } from './caller.ts'

/** A line of the history, which the client completes as the work goes on. */
export type Work = { -readonly [Field in keyof WorkOperation]: WorkOperation[Field] }

export interface Job extends RecordId {
  readonly source: string
  readonly fence: number | undefined
  readonly work: Work
}

/** A settlement, and the callback for its response. */
export interface Report {
  readonly settlement: Settlement
  confirm(response: Pick<Settled, 'lost'> & Partial<Settled>): void
}

/** A delivery at its worker. It builds the settlements, and writes the fate of each record into the history. */
export class HeldDelivery {
  /** The records that the worker has not finished, in order. */
  readonly open: Job[]
  readonly #unreported: Job[] = []
  readonly #caller: Caller
  readonly #group: TestedGroup
  readonly #token: string
  readonly #id: number

  constructor(caller: Caller, group: TestedGroup, fetched: Fetched, askedMs: number) {
    this.#caller = caller
    this.#group = group
    this.#token = fetched.delivery!
    this.#id = decodeToken(group, this.#token).delivery
    const { nowMs, name: client } = caller
    const times = { askedMs, receivedMs: nowMs, leaseEndMs: nowMs, finishedMs: Infinity }
    this.open = fetched.records.map(({ partition, record: { offset, key }, attempt, source, fence }) => {
      const records = [[partition, offset, attempt, String(key)] as const]
      const work: Work = { type: 'work', client, records, source, fence, ...times, result: 'abandoned' }
      group.history.push(work)
      return { partition, offset, source, fence, work }
    })
    for (const { partition, record } of fetched.records)
      caller.stage.context.judge.demand(
        group.sparse?.isSelected(record) ?? true,
        'G13',
        () => `${client} got ${partition}@${record.offset}, which ${group.name} does not select`,
      )
    this.#leased(this.open, fetched.leaseMs)
    const { partition, offset: nextOffset } = this.open[0]!
    if (group.mode === 'ordered')
      group.history.push({ type: 'position', partition, nextOffset, startMs: askedMs, endMs: nowMs })
  }

  /** Finishes the first open record. */
  finish(result: Work['result'], delayMs?: number): void {
    const job = this.open.shift()!
    Object.assign(job.work, { result, delayMs, finishedMs: this.#caller.nowMs })
    this.#unreported.push(job)
  }

  finishAll(result: Work['result']): void {
    while (this.open.length > 0) this.finish(result)
  }

  /** The worker dies, so it never sends the results that it has collected. */
  crash(): void {
    this.finishAll('abandoned')
    for (const { work } of this.#unreported) work.result = 'abandoned'
  }

  /** Covers the records that were finished since the last report. */
  report(extend: boolean): Report {
    const jobs = this.#unreported.splice(0)
    const last = this.open.length === 0 ? jobs.at(-1)?.work.result : undefined
    const rest =
      last === 'abandoned' || (last !== 'failed' && this.#caller.random.chance(0.5)) ? last : undefined
    const named = (result: Work['result']) =>
      jobs
        .filter(({ work }) => work.result === result && result !== rest)
        .map(({ partition, offset, work }) => ({ partition, offset, delayMs: work.delayMs }))
    const failed = named('failed')
    if (failed.length > 0 || rest === 'abandoned') this.#group.failedDeliveries.add(this.#id)
    return {
      settlement: {
        delivery: this.#token,
        done: named('done'),
        failed,
        released: named('released'),
        rest: rest && { as: rest },
        extend,
        // Half of the final acks may be deferred, as those of a subscription are.
        idleUntil: last === 'done' && this.#id % 2 === 0 ? 'a later fetch' : undefined,
      },
      confirm: ({ lost, leaseMs }) => {
        const isKept = (job: Job) =>
          !lost.some(({ partition, offset }) => partition === job.partition && offset === job.offset)
        for (const { work } of jobs.filter(isKept)) work.confirmedMs ??= this.#caller.nowMs
        if (leaseMs !== undefined && leaseMs > 0) this.#leased(this.open.filter(isKept), leaseMs)
      },
    }
  }

  #leased(jobs: readonly Job[], leaseMs: number): void {
    this.#group.leases.promised(`delivery ${this.#id}`, leaseMs)
    for (const { work } of jobs)
      work.leaseEndMs = Math.max(work.leaseEndMs, this.#caller.nowMs + CLOCK_MARGIN * leaseMs)
  }
}
