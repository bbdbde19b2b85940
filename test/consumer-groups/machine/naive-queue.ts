import type { LogRange } from '../../../src/consumer-groups/machine/commands.ts'
import { toRuns, type Outcome } from '../../../src/consumer-groups/machine/runs.ts'
import type { GroupConfig } from '../../../src/types/group-settings.ts'
import type { RecordId } from '../../../src/types/group-status.ts'

interface NaiveRecord extends RecordId {
  readonly key: number | null
  state: 'new' | 'leased' | 'waiting' | 'parked' | 'closed'
  /** The delivery that may acknowledge it. */
  holder: number | undefined
  until: number
  attempts: number
  expiries: number
}

const FRESH = { holder: undefined, until: 0, attempts: 0, expiries: 0 }

/** The rules of a queue over a list of all records, without positions, indexes or deliveries. */
export class NaiveQueue {
  readonly partitions: { records: NaiveRecord[]; start: number; seekTo?: number | undefined }[] = []
  lost = 0
  #now = 0
  #turn = 0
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
    return this.inState('leased').filter(({ holder }) => holder === delivery)
  }

  advanceTo(now: number): void {
    this.#now = now
    for (const record of this.inState('leased'))
      if (record.until <= now) this.#retry(record, { as: 'abandoned' })
    this.applyTrimsAndSeeks()
  }

  lease(delivery: number, limit: number, logs: readonly LogRange[]): NaiveRecord[] {
    const { leaseMs, attemptsMax, openMax } = this.#config
    const picked: NaiveRecord[] = []
    const pick = (record: NaiveRecord): boolean => {
      if (toRuns([...picked, record]).length > 10) return false
      picked.push(Object.assign(record, { state: 'leased', holder: delivery, until: this.#now + leaseMs }))
      record.attempts++
      return true
    }
    const due = this.inState('waiting').filter(
      (record) => record.until <= this.#now && !this.#isSeeking(record) && !this.#isKeyBusy(record),
    )
    for (const record of due.sort((a, b) => a.until - b.until)) {
      const isSuspect = record.expiries >= 2 || (record.attempts > 0 && record.attempts + 1 === attemptsMax)
      if (isSuspect && picked.length > 0) break
      if (!pick(record) || isSuspect || picked.length === limit) return picked
    }
    const unread = this.inState('new').filter(
      (record) => record.offset < logs[record.partition]!.end && !this.#isSeeking(record),
    )
    unread.sort((a, b) => Number(a.partition < this.#turn) - Number(b.partition < this.#turn))
    for (const record of unread.slice(0, openMax - this.inState('leased', 'waiting', 'parked').length)) {
      if (this.#isKeyBusy(record)) Object.assign(record, { state: 'waiting', until: this.#now })
      else if (!pick(record)) break
      this.#turn = (record.partition + 1) % this.partitions.length
      if (picked.length === limit) break
    }
    return picked
  }

  settle(delivery: number, { partition, offset }: RecordId, outcome: Outcome): void {
    const record = this.partitions[partition]!.records[offset]!
    if (record.holder !== delivery) return
    record.holder = undefined
    if (outcome.as === 'done') record.state = 'closed'
    else if (record.state === 'leased') this.#retry(record, outcome)
  }

  extend(delivery: number): boolean {
    const held = this.held(delivery)
    if (held.some((record) => this.#isSeeking(record))) return false
    for (const record of held) record.until = this.#now + this.#config.leaseMs
    return held.length > 0
  }

  unpark(how: 'replay' | 'dismiss'): void {
    for (const record of this.inState('parked'))
      Object.assign(record, FRESH, { state: how === 'replay' ? 'waiting' : 'closed', until: this.#now })
  }

  applyTrimsAndSeeks(): void {
    for (const record of this.inState('new', 'waiting', 'parked')) {
      if (record.offset >= this.partitions[record.partition]!.start) continue
      record.state = 'closed'
      this.lost++
    }
    for (const partition of this.partitions) {
      const { records, seekTo } = partition
      if (seekTo === undefined || records.some(({ state }) => state === 'leased')) continue
      const isForward = records[seekTo - 1]?.state === 'new'
      for (const record of records) {
        record.holder = undefined
        if (record.offset >= seekTo) Object.assign(record, FRESH, { state: 'new' })
        else if (isForward && record.state !== 'parked') record.state = 'closed'
      }
      partition.seekTo = undefined
      this.applyTrimsAndSeeks()
    }
  }

  #retry(record: NaiveRecord, { as, delayMs }: Outcome): void {
    if (as === 'released') record.attempts--
    if (as === 'abandoned') record.expiries++
    const backoffMs = Math.min(300_000, this.#config.retryMs * 2 ** (record.attempts - 1))
    record.state = record.attempts === this.#config.attemptsMax ? 'parked' : 'waiting'
    record.until = this.#now + (as === 'abandoned' ? 0 : (delayMs ?? (as === 'failed' ? backoffMs : 0)))
  }

  #isSeeking({ partition }: RecordId): boolean {
    return this.partitions[partition]!.seekTo !== undefined
  }

  #isKeyBusy({ partition, offset, key }: NaiveRecord): boolean {
    if (this.#config.order === 'none' || key === null) return false
    return this.partitions[partition]!.records.some(
      (other) =>
        other.key === key &&
        (other.state === 'leased' || (other.state === 'waiting' && other.offset < offset)),
    )
  }
}
