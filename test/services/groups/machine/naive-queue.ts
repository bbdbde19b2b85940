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
  wasLeased: boolean
  /** It was parked while it was new or skipped, and the group has not come to it yet. */
  cancelled?: 'parked' | 'closed' | undefined
}

const FRESH = { holder: undefined, until: 0, leasedAt: 0, attempts: 0, expiries: 0, wasLeased: false }

/** The group moves past a record without delivering it. */
function pass(record: NaiveRecord): void {
  Object.assign(record, { state: record.cancelled ?? 'closed', cancelled: undefined })
}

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
  #heldUntil = 0
  #startedAt = -Infinity
  #config: GroupConfig
  readonly #hasPriorities: boolean

  /** A `ratePerSecond` must be so slow that attempts begin one by one. */
  constructor(config: GroupConfig, hasPriorities: boolean) {
    this.#config = config
    this.#hasPriorities = hasPriorities
  }

  alter(config: GroupConfig, resumes: boolean): void {
    this.#config = config
    if (resumes) this.#heldUntil = 0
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

  get parkedEarly(): NaiveRecord[] {
    return this.inState('new', 'skipped').filter(({ cancelled }) => cancelled === 'parked')
  }

  get #open(): NaiveRecord[] {
    return this.inState('running', 'delayed', 'parked').concat(this.parkedEarly)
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
    const limit = Math.min(wanted, this.#allowedCount())
    const picked: NaiveRecord[] = []
    let isFull = limit <= 0
    const pick = (record: NaiveRecord): boolean => {
      if ((isFull = toRuns([...picked, record]).length > 10)) return false
      picked.push(Object.assign(record, { state: 'running', holder: delivery, leasedAt: this.#now }))
      record.until = this.#leaseEnd(record)
      record.attempts++
      record.wasLeased = true
      this.#startedAt = this.#now
      isFull = picked.length === limit
      return true
    }
    const pickRetries = (among: readonly number[]): void => {
      for (let record; (record = this.#firstDue(among));) {
        if (isFull || (this.#isSuspect(record) && picked.length > 0)) return
        if (pick(record) && this.#isSuspect({ ...record, attempts: record.attempts - 1 })) isFull = true
      }
    }
    const unread = this.inState('new').filter(
      (record) => record.offset < logs[record.partition]!.end && !this.#isSeeking(record),
    )
    unread.sort((a, b) => Number(a.partition < this.#turn) - Number(b.partition < this.#turn))
    const all = [...this.partitions.keys()]
    let hasNew = false
    for (const among of this.#hasPriorities ? all.map((index) => [index]) : [all]) {
      if (!this.#isNewFirst) pickRetries(among)
      for (const record of unread.filter(({ partition }) => among.includes(partition))) {
        if (isFull) break
        if (!this.#hasRoom(record, backlogs)) continue
        const lane = `${record.partition} ${record.key}`
        const ahead = this.#waitingAhead(record)
        if (record.cancelled && !backlogs.has(lane)) pass(record)
        else if (backlogs.has(lane) || this.#isKeyFull(record) || ahead.length > 0) {
          if (ahead.length >= Math.max(Number(this.#hasPriorities), Math.floor(this.#room(record) / 100)))
            backlogs.add(lane)
          Object.assign(record, { state: backlogs.has(lane) ? 'skipped' : 'delayed', until: this.#now })
        } else if (pick(record)) hasNew = true
        else break
        this.#turn = (record.partition + 1) % this.partitions.length
      }
      if (this.#isNewFirst) pickRetries(among)
      if (this.#firstDue(among) !== undefined) break
    }
    if (picked.length > 0) this.#isNewFirst = !hasNew && isFull
    return picked
  }

  /** Opens the first skipped records of a key. */
  refill(partition: number, key: number, count: number, to: number): void {
    const skipped = this.inState('skipped').filter(
      (record) => record.partition === partition && record.key === key && record.offset < to,
    )
    for (const record of skipped) {
      if (record.cancelled) pass(record)
      else if (count-- > 0) Object.assign(record, { state: 'delayed', until: this.#now })
      else break
    }
  }

  seek(index: number, offset: number): void {
    const partition = this.partitions[index]!
    const { records, start } = partition
    const position = records.findIndex(({ state }) => state === 'new')
    if (offset === (position < 0 ? records.length : Math.max(start, position)))
      for (const record of this.inState('skipped', 'delayed'))
        if (record.partition === index && this.#hasKey(record) && record.attempts === 0) pass(record)
    partition.seekTo = offset
    const sought = this.inState('running').filter(
      (record) => record.partition === index && this.#isSought(record),
    )
    partition.seekBy = Math.max(0, ...sought.map(({ until }) => until))
  }

  settle(delivery: number, { partition, offset }: RecordId, outcome: RecordOutcome, holdGroup = false): void {
    const record = this.partitions[partition]!.records[offset]!
    if (record.holder !== delivery) return
    record.holder = undefined
    if (holdGroup && outcome.as === 'released' && record.state === 'running')
      this.#heldUntil = Math.max(this.#heldUntil, this.#now + (outcome.delayMs ?? 0))
    if (outcome.as === 'done') record.state = 'closed'
    else if (record.state === 'running') this.#retry(record, outcome)
  }

  /** `rest`: the records to which the request gives no outcome. `isLive`: the delivery had not expired. */
  extend(delivery: number, rest: readonly RecordId[], isLive: boolean): boolean {
    for (const { partition, offset } of isLive ? [] : rest) {
      const { records } = this.partitions[partition]!
      const record = records[offset]!
      if (record.holder !== delivery || record.state === 'closed' || record.expiries === 0) continue
      if (
        this.#isKeyFull(record) ||
        (this.#hasKey(record) && record.state === 'parked') ||
        this.#isSought(record)
      )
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
    const isNamed = (record: RecordId) =>
      ids.some(({ partition, offset }) => partition === record.partition && offset === record.offset)
    const records = this.inState(...RECORD_ACTIONS[action]).filter(isNamed)
    const waiting = this.inState('new', 'skipped').filter(({ cancelled }) => !cancelled)
    const early = (action === 'retry' ? [] : action === 'park' ? waiting : this.parkedEarly).filter(isNamed)
    for (const record of early)
      record.cancelled = action === 'park' ? 'parked' : action === 'dismiss' ? 'closed' : undefined
    for (const record of records) {
      if (action === 'retry') record.until = Math.min(record.until, this.#now)
      else if (action === 'park') Object.assign(record, { state: 'parked', expiries: 0 })
      else
        Object.assign(record, FRESH, { state: action === 'replay' ? 'delayed' : 'closed', until: this.#now })
    }
    return records.length + early.length
  }

  applyTrimsAndSeeks(): void {
    for (const record of this.inState('new', 'skipped', 'delayed', 'parked')) {
      if (record.offset >= this.partitions[record.partition]!.start) continue
      if (record.cancelled !== 'closed') this.lost++
      Object.assign(record, { state: 'closed', holder: undefined, cancelled: undefined })
    }
    for (const partition of this.partitions) {
      const { records, seekTo, seekBy = 0 } = partition
      const sought = records.filter((record) => this.#isSought(record))
      if (seekTo === undefined || (this.#now < seekBy && sought.some(({ state }) => state === 'running')))
        continue
      for (const record of sought) {
        if (record.offset >= seekTo) Object.assign(record, FRESH, { state: 'new' })
        else if (record.cancelled) pass(record)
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
    return (this.#config.order === 'key' || this.#config.concurrencyPerKey !== null) && key !== null
  }

  #isSeeking({ partition }: RecordId): boolean {
    return this.partitions[partition]!.seekTo !== undefined
  }

  #allowedCount(): number {
    const { maxConcurrency, ratePerSecond } = this.#config
    if (this.#now < this.#heldUntil) return 0
    const due =
      ratePerSecond === null ? Infinity : Number(this.#now >= this.#startedAt + 1_000 / ratePerSecond)
    return Math.min(due, (maxConcurrency ?? Infinity) - this.inState('running').length)
  }

  /** The free places of `maxOpen`. Each of three priorities leaves a twentieth to the one above it. */
  #room({ partition }: RecordId): number {
    const { maxOpen } = this.#config
    const reserved = this.#hasPriorities ? partition * Math.ceil(maxOpen / 20) : 0
    return maxOpen - reserved - this.#open.length
  }

  #hasRoom(record: RecordId, backlogs: ReadonlySet<string>): boolean {
    const { maxOpen } = this.#config
    if (this.#hasPriorities)
      return this.#room(record) > [...backlogs].filter((lane) => Number(lane[0]) <= record.partition).length
    const open = this.#open
    const own = open.filter(({ partition }) => partition === record.partition)
    return (
      this.#room(record) > backlogs.size &&
      (own.length < maxOpen / this.partitions.length || open.length < 0.9 * maxOpen)
    )
  }

  #firstDue(among: readonly number[]): NaiveRecord | undefined {
    return this.inState('delayed')
      .filter(
        (record) => among.includes(record.partition) && record.until <= this.#now && !this.#isSeeking(record),
      )
      .sort((a, b) => a.until - b.until)
      .find(
        (record) => !this.#isKeyFull(record) && !(this.#keepsOrder && this.#waitingAhead(record).length > 0),
      )
  }

  get #keepsOrder(): boolean {
    return this.#config.order === 'key' && (this.#config.concurrencyPerKey ?? 1) === 1
  }

  #isKeyFull(record: NaiveRecord): boolean {
    if (!this.#hasKey(record)) return false
    const { concurrencyPerKey } = this.#config
    const spansPartitions = this.#hasPriorities || concurrencyPerKey !== null
    const running = this.inState('running').filter(
      ({ key, partition }) => key === record.key && (spansPartitions || partition === record.partition),
    )
    return running.length >= (concurrencyPerKey ?? 1)
  }

  #waitingAhead(record: NaiveRecord): NaiveRecord[] {
    return this.partitions[record.partition]!.records.slice(
      0,
      this.#hasKey(record) ? record.offset : 0,
    ).filter(
      ({ key, state, wasLeased }) =>
        key === record.key && ['delayed', 'skipped'].includes(state) && (this.#keepsOrder || !wasLeased),
    )
  }
}
