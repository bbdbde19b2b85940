import { setTimeout as pause } from 'node:timers/promises'
import type { GroupPosition, RecordId } from '../../../../src/services/groups/port/status.ts'
import type { GroupOperation } from '../../../support/history/groups/operation.ts'
import { json } from '../../../system/api.ts'
import { Caller, type ClientOptions, type Reply } from './caller.ts'
import { groupPath, type GroupPlan } from './plan.ts'

interface Status {
  readonly coordinator: string
  readonly lag: number
  readonly parked: number
  readonly lost: number
  readonly partitions: readonly GroupPosition[]
}

interface ParkedPage {
  readonly items: readonly RecordId[]
  readonly nextPageToken?: string
}

const ROUND_MS = 1_000
const SEEK_CHANCE = 0.03
const SEEK_RECORDS_MAX = 30
/** The other partitions have no seeks, so that the checks which compare deliveries cover their whole history. */
const SEEK_PARTITION = 0

/** Watches one group as an operator would, and sometimes moves it back. */
export class GroupAdmin {
  /** As last reported. */
  coordinator: number | undefined
  seeks = 0
  readonly #plan: GroupPlan
  readonly #options: ClientOptions
  readonly #caller: Caller
  readonly #record: (operation: GroupOperation) => void

  constructor(plan: GroupPlan, options: ClientOptions, record: (operation: GroupOperation) => void) {
    this.#plan = plan
    this.#options = options
    this.#caller = new Caller(options)
    this.#record = record
  }

  async runUntil(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const status = await this.#status()
      const isSeek = this.#plan.hasSeeks === true && this.#options.random.chance(SEEK_CHANCE)
      if (status !== undefined && isSeek) await this.#seek(status)
      await pause(ROUND_MS)
    }
  }

  /** Waits until the group has nothing left to do, and ends its history. Progress restarts the timeout. */
  async drain(ends: readonly number[], timeoutMs: number): Promise<void> {
    const { name, deadLetterTopic } = this.#plan
    const isDrained = ({ lag, parked, partitions }: Status): boolean =>
      lag === 0 &&
      (deadLetterTopic === undefined || parked === 0) &&
      partitions.every(({ partition, nextOffset }) => nextOffset === ends[partition])
    let leastLag = Infinity
    let status: Status | undefined
    for (let endMs = performance.now() + timeoutMs; performance.now() < endMs; await pause(ROUND_MS / 4)) {
      status = (await this.#status())?.body
      if (status === undefined) continue
      if (status.lag < leastLag) endMs = performance.now() + timeoutMs
      leastLag = Math.min(leastLag, status.lag)
      if (isDrained(status)) return this.#record({ type: 'end', ends, lost: status.lost })
    }
    this.#options.wrong(`Group ${name} made no progress for ${timeoutMs} ms: ${JSON.stringify(status)}`)
  }

  /** Also adds the records to the history. Returns undefined if a request failed. */
  async parked(): Promise<readonly RecordId[] | undefined> {
    const records: RecordId[] = []
    for (let query: string | undefined = ''; query !== undefined;) {
      const page: Reply<ParkedPage> | undefined = await this.#caller.once(
        `${groupPath(this.#plan)}/records?state=parked${query}`,
      )
      if (page === undefined) return undefined
      records.push(...page.body.items.map(({ partition, offset }) => ({ partition, offset })))
      query = page.body.nextPageToken && `&pageToken=${page.body.nextPageToken}`
    }
    this.#record({ type: 'parked', records })
    return records
  }

  async #status(): Promise<Reply<Status> | undefined> {
    const reply = await this.#caller.once<Status>(groupPath(this.#plan))
    if (reply === undefined) return undefined
    const { body, startMs, endMs } = reply
    this.coordinator = Number(body.coordinator)
    if (this.#plan.mode === 'ordered')
      for (const { partition, nextOffset } of body.partitions)
        this.#record({ type: 'position', partition, nextOffset, startMs, endMs })
    return reply
  }

  async #seek({ body, headers }: Reply<Status>): Promise<void> {
    // The parked records from the target on become new again, and may succeed then.
    if ((await this.parked()) === undefined) return
    const back = this.#options.random.integer(SEEK_RECORDS_MAX)
    const nextOffset = Math.max(0, body.partitions[SEEK_PARTITION]!.nextOffset - back)
    const request = json(
      'POST',
      { to: String(nextOffset), partitions: [SEEK_PARTITION] },
      { 'if-match': headers.get('etag')! },
    )
    const startMs = performance.now()
    const reply = await this.#caller.once(`${groupPath(this.#plan)}/seek`, {
      ...request,
      expected: 'etag-mismatch',
    })
    if (reply?.status === 412) return
    this.seeks++
    const seek = [{ partition: SEEK_PARTITION, nextOffset }]
    this.#record({
      type: 'alter',
      startMs,
      endMs: performance.now(),
      outcome: reply === undefined ? 'unknown' : 'ok',
      seek,
      isBackward: true,
    })
  }
}
