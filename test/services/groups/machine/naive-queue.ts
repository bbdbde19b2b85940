import type { LogRange } from '../../../../src/services/groups/machine/commands.ts'
import { backoffMs } from '../../../../src/services/groups/machine/policy.ts'
import { toRuns, type RecordOutcome } from '../../../../src/services/groups/machine/runs.ts'
import type { GroupConfig } from '../../../../src/services/groups/port/settings.ts'
import {
  RECORD_ACTIONS,
  type RecordAction,
  type RecordId,
} from '../../../../src/services/groups/port/status.ts'

interface NaiveRecord extends RecordId {
  readonly key: number | null
  /** `skipped`: it is in the backlog of its key. */
  state: 'new' | 'skipped' | 'running' | 'delayed' | 'parked' | 'closed'
  /** The delivery that may acknowledge it. */
  holder: number | undefined
  until: number
  leasedAt: number
  attempts: number
  expiries: number
}

const FRESH = { holder: undefined, until: 0, leasedAt: 0, attempts: 0, expiries: 0 }

/** The rules of a queue over a list of all records, without positions, indexes or deliveries. */
export class NaiveQueue {
  readonly partitions: {
    records: NaiveRecord[]
    start: number
    seekTo?: number | undefined
    seekBy?: number
  }[] = []
  lost = 0
  #now = 0
  #turn = 0
  #isNewFirst = false
  readonly #config: GroupConfig

  constructor(config: GroupConfig) {
    this.#config = config
  }

  addPartition(keys: readonly (number | null)[]): void {
    const partition = this.partitions.length
    this.partitions.push({
      start: 0,
      records: keys.map((key, offset) => ({ partition, offset, key, state: 'new', ...FRESH })),
    })
  }

  inState(...states: NaiveRecord['state'][]): NaiveRecord[] {
    return this.partitions.flatMap(({ records }) => records.filter(({ state }) => states.includes(state)))
  }

  held(delivery: number | undefined): NaiveRecord[] {
    return this.inState('running').filter(({ holder }) => holder === delivery)
  }

  advanceTo(now: number): void {
    this.#now = now
    const due = this.inState('running').filter(({ until }) => until <= now)
    // A seek that is due first makes its records new before they can expire.
    for (const record of due.filter(
      (each) => !this.#isSought(each) || each.until <= this.partitions[each.partition]!.seekBy!,
    ))
      this.#retry(record, { as: record.until < this.#timeoutAt(record) ? 'abandoned' : 'failed' })
    this.applyTrimsAndSeeks()
  }

  /** `backlogs` has the keys whose records are skipped, which the machine can keep for longer after a trim or a seek. */
  lease(delivery: number, wanted: number, logs: readonly LogRange[], backlogs: Set<string>): NaiveRecord[] {
    const { maxConcurrency, maxOpen } = this.#config
    const limit = Math.min(wanted, (maxConcurrency ?? Infinity) - this.inState('running').length)
    const picked: NaiveRecord[] = []
    let isFull = limit <= 0
    const pick = (record: NaiveRecord): boolean => {
      if ((isFull = toRuns([...picked, record]).length > 10)) return false
      picked.push(Object.assign(record, { state: 'running', holder: delivery, leasedAt: this.#now }))
      record.until = this.#leaseEnd(record)
      record.attempts++
      isFull = picked.length === limit
      return true
    }
    const pickRetries = (): void => {
      const due = this.inState('delayed').filter(
        (record) => record.until <= this.#now && !this.#isSeeking(record) && !this.#isKeyBusy(record),
      )
      for (const record of due.sort((a, b) => a.until - b.until)) {
        if (isFull || (this.#isSuspect(record) && picked.length > 0)) return
        if (pick(record) && this.#isSuspect({ ...record, attempts: record.attempts - 1 })) isFull = true
      }
    }
    if (!this.#isNewFirst) pickRetries()
    const retryCount = picked.length
    const unread = this.inState('new').filter(
      (record) => record.offset < logs[record.partition]!.end && !this.#isSeeking(record),
    )
    unread.sort((a, b) => Number(a.partition < this.#turn) - Number(b.partition < this.#turn))
    for (const record of unread) {
      const open = this.inState('running', 'delayed', 'parked')
      const room = maxOpen - open.length
      if (isFull || room <= backlogs.size) break
      const own = open.filter(({ partition }) => partition === record.partition)
      if (own.length >= maxOpen / this.partitions.length && open.length >= 0.9 * maxOpen) continue
      const lane = `${record.partition} ${record.key}`
      if (backlogs.has(lane) || this.#isKeyBusy(record)) {
        const delayed = this.inState('delayed').filter((other) => `${other.partition} ${other.key}` === lane)
        if (delayed.length >= Math.floor(room / 100)) backlogs.add(lane)
        Object.assign(record, { state: backlogs.has(lane) ? 'skipped' : 'delayed', until: this.#now })
      } else if (!pick(record)) break
      this.#turn = (record.partition + 1) % this.partitions.length
    }
    const hasNew = picked.length > retryCount
    if (this.#isNewFirst) pickRetries()
    if (picked.length > 0) this.#isNewFirst = !hasNew && isFull
    return picked
  }

  /** Opens the first skipped records of a key. */
  refill(partition: number, key: number, count: number): void {
    const skipped = this.inState('skipped').filter(
      (record) => record.partition === partition && record.key === key,
    )
    for (const record of skipped.slice(0, count))
      Object.assign(record, { state: 'delayed', until: this.#now })
  }

  seek(index: number, offset: number): void {
    const partition = this.partitions[index]!
    const { records, start } = partition
    const position = records.findIndex(({ state }) => state === 'new')
    if (offset === (position < 0 ? records.length : Math.max(start, position)))
      for (const record of this.inState('skipped', 'delayed'))
        if (record.partition === index && this.#hasKey(record) && record.attempts === 0)
          record.state = 'closed'
    partition.seekTo = offset
    const sought = this.inState('running').filter(
      (record) => record.partition === index && this.#isSought(record),
    )
    partition.seekBy = Math.max(0, ...sought.map(({ until }) => until))
  }

  settle(delivery: number, { partition, offset }: RecordId, outcome: RecordOutcome): void {
    const record = this.partitions[partition]!.records[offset]!
    if (record.holder !== delivery) return
    record.holder = undefined
    if (outcome.as === 'done') record.state = 'closed'
    else if (record.state === 'running') this.#retry(record, outcome)
  }

  /** `rest`: the records to which the request gives no outcome. `isLive`: the delivery had not expired. */
  extend(delivery: number, rest: readonly RecordId[], isLive: boolean): boolean {
    for (const { partition, offset } of isLive ? [] : rest) {
      const { records } = this.partitions[partition]!
      const record = records[offset]!
      const isKeyLeased =
        this.#hasKey(record) && records.some(({ key, state }) => key === record.key && state === 'running')
      if (record.holder !== delivery || record.state === 'closed' || record.expiries === 0) continue
      if (isKeyLeased || (this.#hasKey(record) && record.state === 'parked') || this.#isSought(record))
        continue
      if (this.inState('running').length === this.#config.maxConcurrency) continue
      Object.assign(record, { state: 'running', leasedAt: this.#now, expiries: record.expiries - 1 })
    }
    const held = this.held(delivery)
    if (held.every((record) => this.#isSought(record))) return false
    for (const record of held) record.until = this.#leaseEnd(record)
    return true
  }

  /** Returns the number of records that the action applies to. */
  act(action: RecordAction, ids: readonly RecordId[]): number {
    const records = this.inState(...RECORD_ACTIONS[action]).filter((record) =>
      ids.some(({ partition, offset }) => partition === record.partition && offset === record.offset),
    )
    for (const record of records) {
      if (action === 'retry') record.until = Math.min(record.until, this.#now)
      else if (action === 'park') Object.assign(record, { state: 'parked', expiries: 0 })
      else
        Object.assign(record, FRESH, { state: action === 'replay' ? 'delayed' : 'closed', until: this.#now })
    }
    return records.length
  }

  applyTrimsAndSeeks(): void {
    for (const record of this.inState('new', 'skipped', 'delayed', 'parked')) {
      if (record.offset >= this.partitions[record.partition]!.start) continue
      Object.assign(record, { state: 'closed', holder: undefined })
      this.lost++
    }
    for (const partition of this.partitions) {
      const { records, seekTo, seekBy = 0 } = partition
      const sought = records.filter((record) => this.#isSought(record))
      if (seekTo === undefined || (this.#now < seekBy && sought.some(({ state }) => state === 'running')))
        continue
      for (const record of sought) {
        if (record.offset >= seekTo) Object.assign(record, FRESH, { state: 'new' })
        else if (record.state !== 'parked') Object.assign(record, { state: 'closed', holder: undefined })
      }
      partition.seekTo = undefined
      this.applyTrimsAndSeeks()
    }
  }

  #retry(record: NaiveRecord, { as, delayMs, park }: RecordOutcome): void {
    if (as === 'released') record.attempts--
    else record.expiries = as === 'abandoned' ? record.expiries + 1 : 0
    const retry = { abandoned: record.expiries - 1, failed: record.attempts, released: 0, done: 0 }[as]
    const backoff = retry === 0 ? 0 : backoffMs(this.#config, retry, record)
    record.state = record.attempts === this.#config.maxAttempts || park === true ? 'parked' : 'delayed'
    record.until = this.#now + (as === 'abandoned' ? backoff : (delayMs ?? backoff))
  }

  #timeoutAt({ leasedAt }: NaiveRecord): number {
    return leasedAt + (this.#config.timeoutMs ?? Infinity) + 1_000
  }

  #leaseEnd(record: NaiveRecord): number {
    return Math.min(this.#now + this.#config.leaseMs, this.#timeoutAt(record))
  }

  #isSuspect({ expiries, attempts }: NaiveRecord): boolean {
    return expiries >= 2 || (expiries > 0 && attempts + 1 === this.#config.maxAttempts)
  }

  #isSought({ partition, offset }: RecordId): boolean {
    const { records, seekTo } = this.partitions[partition]!
    return seekTo !== undefined && (offset >= seekTo || records[seekTo - 1]?.state === 'new')
  }

  #hasKey({ key }: NaiveRecord): boolean {
    return this.#config.order === 'key' && key !== null
  }

  #isSeeking({ partition }: RecordId): boolean {
    return this.partitions[partition]!.seekTo !== undefined
  }

  #isKeyBusy(record: NaiveRecord): boolean {
    const { partition, offset, key } = record
    const isAhead = (other: NaiveRecord) =>
      other.state === 'running' || (['delayed', 'skipped'].includes(other.state) && other.offset < offset)
    return (
      this.#hasKey(record) &&
      this.partitions[partition]!.records.some((other) => other.key === key && isAhead(other))
    )
  }
}
