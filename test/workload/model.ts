import { bytesOf, type SynodRecord } from 'synod-client'
import { Violation, type Rule } from '../sim/harness/judge.ts'
import type { Feature } from './plan.ts'

export const NO_VALUE = -1
/** How far the clocks of brokers and clients may differ. */
const CLOCK_SLACK_MS = 50

/** One record that a client has tried to store. All times are those of `performance.now()`. */
export interface Entry {
  readonly id: string
  readonly topic: string
  readonly partition: number
  readonly key: string
  readonly isTombstone: boolean
  readonly sentAtMs: number
  /** `stored` includes a record that a schedule has promised, and one that was removed since. */
  fate: 'stored' | 'absent' | 'unknown'
  settledAtMs: number
  offset?: number | undefined
  /** No reader may get it earlier: its due time, or the time when its commit was asked for. */
  showsFromMs: number
  /** The ids of all records of its transaction. */
  batch?: readonly string[]
  /** The job of which it is the output. A job has one output. */
  job?: string
  /** Its condition: the offset of the key's value. */
  expected?: number | undefined
  isScheduled?: boolean
  /** When an erasure that covers it has ended. */
  erasedAtMs?: number | undefined
  /** As the first reader has got it. */
  timestamp?: string | undefined
  /** It was sent to an earlier generation of its topic. */
  isInherited?: boolean
}

export type SeenRecord = Omit<SynodRecord, 'timestamp'> & { readonly timestamp?: string }

export interface Cleanup {
  readonly retentionMs: number | null
  readonly isCompacted: boolean
}

interface Erasure {
  readonly topic: string
  readonly key: string
  endMs: number
}

/** A response that gave the state of a key. */
interface Sighting {
  readonly by: string
  readonly topic: string
  readonly key: string
  /** Before the request, a client had seen this offset of the key. */
  readonly floor: number
  readonly offset: number
}

/** A reader has passed the offsets from `from` up to `next` without a record. */
interface Gap {
  readonly topic: string
  readonly partition: number
  readonly from: number
  readonly next: number
  readonly atMs: number
}

/** What the responses have promised about one generation of the topics, and the rules that it must satisfy (README.md). */
export class Model {
  readonly entries = new Map<string, Entry>()
  /** The jobs that were done without an output. */
  readonly handled = new Set<string>()
  /** Once the topics are being deleted, responses prove nothing. */
  isClosed = false
  readonly #cleanupOf: (topic: string) => Cleanup
  readonly #met: (topic: string, feature: Feature) => void
  readonly #byKey = new Map<string, Entry[]>()
  readonly #byPlace = new Map<string, Entry>()
  readonly #trimmedBelow = new Map<string, number>()
  readonly #floors = new Map<string, number>()
  readonly #erasures: Erasure[] = []
  readonly #sightings: (Sighting & { readonly atMs: number })[] = []
  readonly #gaps = new Map<string, Gap>()

  constructor(cleanupOf: (topic: string) => Cleanup, met: (topic: string, feature: Feature) => void) {
    this.#cleanupOf = cleanupOf
    this.#met = met
  }

  /**
   * The model of the topics after their deletion. With `savedAtMs` they are restored from a backup that began then, which
   * must have what was settled before. What was settled later may be there or not.
   */
  successor(deletedAtMs: number, savedAtMs: number | undefined): Model {
    const next = new Model(this.#cleanupOf, this.#met)
    for (const entry of this.entries.values()) {
      const isSettled = entry.fate !== 'unknown' && entry.settledAtMs < (savedAtMs ?? deletedAtMs)
      // A schedule that the backup holds appends its record again.
      const offset = isSettled && !entry.isScheduled ? entry.offset : undefined
      const erasedAtMs = (entry.erasedAtMs ?? Infinity) < (savedAtMs ?? 0) ? entry.erasedAtMs : undefined
      const kept = isSettled ? entry.fate : 'unknown'
      const fate = savedAtMs === undefined && (isSettled || entry.isScheduled) ? 'absent' : kept
      const timestamp = offset === undefined || savedAtMs === undefined ? undefined : entry.timestamp
      next.add({ ...entry, fate, offset, timestamp, erasedAtMs, expected: undefined, isInherited: true })
    }
    if (savedAtMs === undefined) return next
    for (const job of this.handled) next.handled.add(job)
    for (const [place, offset] of this.#trimmedBelow) next.#trimmedBelow.set(place, offset)
    next.#erasures.push(...this.#erasures)
    return next
  }

  demand(holds: boolean, rule: Rule, detail: string): void {
    if (!holds && !this.isClosed) throw new Violation(rule, detail)
  }

  add(entry: Entry): Entry {
    this.entries.set(entry.id, entry)
    this.#byKey.set(`${entry.topic} ${entry.key}`, [...this.ofKey(entry), entry])
    return entry
  }

  ofKey({ topic, key }: Pick<Entry, 'topic' | 'key'>): readonly Entry[] {
    return this.#byKey.get(`${topic} ${key}`) ?? []
  }

  /** A response or a reader has shown the fate of a record, and so of its whole transaction. */
  settle(entry: Entry, fate: Entry['fate'], offset?: number): void {
    if (this.isClosed) return
    for (const each of entry.batch?.map((id) => this.entries.get(id)!) ?? [entry]) {
      if (each.fate === fate) continue
      const isFree = each.fate === 'unknown' || fate === 'unknown'
      this.demand(isFree, 'record', `${nameOf(each)} is ${fate}, but it was known to be ${each.fate}`)
      Object.assign(each, { fate, settledAtMs: performance.now() })
    }
    if (offset === undefined) return
    const isSamePlace = (entry.offset ?? offset) === offset || mayRepeat(entry)
    this.demand(isSamePlace, 'record', `${nameOf(entry)} is also at offset ${offset}`)
    entry.offset = offset
    const place = `${entry.topic}/${entry.partition}@${offset}`
    const other = this.#byPlace.get(place) ?? entry
    this.demand(other === entry, 'record', `${nameOf(entry)} has the place of ${other.id}`)
    this.#byPlace.set(place, entry)
  }

  /** `askedAtMs` is when the read began, if that is known. */
  saw(record: SeenRecord, askedAtMs = -Infinity): Entry {
    const { topic, partition, offset, timestamp } = record
    const value = bytesOf(record as SynodRecord)
    const text = value === undefined ? JSON.stringify(record.value) : Buffer.from(value).toString()
    const id = (text as string | undefined)?.replace(/^\["(.*)"\]$/, '$1').trimEnd() ?? record.headers?.['id']
    const entry = this.entries.get(id ?? '')
    if (entry?.topic !== topic || entry.partition !== partition || entry.key !== (record.key ?? entry.key))
      throw new Violation(
        'record',
        `no client has written ${id} with the key ${record.key} to ${topic}/${partition}`,
      )
    const earlyMs = entry.showsFromMs - performance.now()
    if (entry.isScheduled) this.demand(earlyMs < CLOCK_SLACK_MS, 'schedule', `${id} came ${earlyMs} ms early`)
    else this.demand(earlyMs <= 0, 'transaction', `a reader got ${nameOf(entry)}, which is not committed`)
    this.demand(
      askedAtMs <= (entry.erasedAtMs ?? Infinity),
      'erasure',
      `${nameOf(entry)} is read after its erasure`,
    )
    if (entry.isScheduled) this.#met(topic, 'schedules')
    this.settle(entry, 'stored', offset)
    if (timestamp === undefined || mayRepeat(entry) || this.isClosed) return entry
    entry.timestamp ??= timestamp
    this.demand(
      timestamp === entry.timestamp,
      'record',
      `${id} has the times ${entry.timestamp} and ${timestamp}`,
    )
    return entry
  }

  passed({ topic, partition, from, next }: Omit<Gap, 'atMs'>): void {
    this.demand(from <= next, 'order', `a reader of ${topic}/${partition} went back from ${from} to ${next}`)
    const name = `${topic}/${partition} ${from} ${next}`
    if (from < next && !this.isClosed && !this.#gaps.has(name))
      this.#gaps.set(name, { topic, partition, from, next, atMs: performance.now() })
  }

  /** A reader got the end of a closed topic at these offsets. Call it before the topic is opened again. */
  ended(topic: string, nextOffsets: readonly number[]): void {
    for (const entry of this.entries.values()) {
      const isBeyond = (entry.offset ?? -1) >= (nextOffsets[entry.partition] ?? 0)
      if (entry.topic === topic && entry.fate === 'stored' && isBeyond)
        this.demand(
          this.removalOf(entry) !== undefined,
          'end',
          `a reader got the end before ${nameOf(entry)}`,
        )
    }
  }

  trimming(topic: string, partition: number, below: number): void {
    const place = `${topic}/${partition}`
    this.#trimmedBelow.set(place, Math.max(below, this.#trimmedBelow.get(place) ?? 0))
  }

  /** Returns the function to call when the erasure has ended. After a retry, a second erasure may still follow. */
  erasing(topic: string, key: string): (wasRetried: boolean) => void {
    const erasure = { topic, key, endMs: Infinity }
    const covered = this.ofKey(erasure).filter(
      (entry) => entry.fate === 'stored' && entry.offset !== undefined && !mayRepeat(entry),
    )
    this.#erasures.push(erasure)
    return (wasRetried) => {
      if (this.isClosed) return
      if (!wasRetried) erasure.endMs = performance.now()
      for (const entry of covered) entry.erasedAtMs ??= performance.now()
      if (covered.length > 0) this.#met(topic, 'erasure')
    }
  }

  /** The highest offset of the key that any client has seen. */
  floorOf({ topic, key }: Pick<Entry, 'topic' | 'key'>): number {
    return this.#floors.get(`${topic} ${key}`) ?? NO_VALUE
  }

  sighted(sighting: Sighting): void {
    if (this.isClosed) return
    this.#sightings.push({ ...sighting, atMs: performance.now() })
    this.#floors.set(`${sighting.topic} ${sighting.key}`, Math.max(sighting.offset, this.floorOf(sighting)))
  }

  /** The feature that may have removed the record by that time, if any. */
  removalOf(entry: Entry, atMs = performance.now()): Feature | undefined {
    const { topic, partition, offset = -1, isTombstone } = entry
    const isReplacedBy = (other: Entry): boolean =>
      (other !== entry || mayRepeat(entry)) &&
      other.partition === partition &&
      mayBeStored(other) &&
      other.sentAtMs <= atMs &&
      (mayRepeat(other) || (other.offset ?? Infinity) > offset)
    if (this.#cleanupOf(topic).isCompacted && (isTombstone || this.ofKey(entry).some(isReplacedBy)))
      return 'compaction'
    return this.#deletionOf(entry, atMs)
  }

  /** Unlike compaction, these can take the latest value of a key. */
  #deletionOf({ topic, partition, key, offset = 0, sentAtMs }: Entry, atMs: number): Feature | undefined {
    if (offset < (this.#trimmedBelow.get(`${topic}/${partition}`) ?? 0)) return 'trims'
    if (this.#erasures.some((each) => each.topic === topic && each.key === key && sentAtMs <= each.endMs))
      return 'erasure'
    const ageMs = atMs - sentAtMs + CLOCK_SLACK_MS
    return ageMs >= (this.#cleanupOf(topic).retentionMs ?? Infinity) ? 'retention' : undefined
  }

  /** `present` is a read of all topics. Returns a record that it lacks, or one that compaction has left. */
  whyIncomplete(present: readonly Entry[]): string | undefined {
    const found = new Set(present)
    for (const entry of this.entries.values()) {
      if (entry.fate !== 'stored' || found.has(entry)) continue
      const removal = this.removalOf(entry)
      if (removal === undefined) return `${nameOf(entry)} is missing`
      if (removal === 'compaction' || removal === 'retention') this.#met(entry.topic, removal)
    }
    const latest = new Map(present.map((entry) => [`${entry.topic}/${entry.partition} ${entry.key}`, entry]))
    const kept = new Set(latest.values())
    const isReplaced = (entry: Entry): boolean =>
      !kept.has(entry) ||
      this.ofKey(entry).some(
        (other) =>
          other.partition === entry.partition && other.fate === 'stored' && other.offset! > entry.offset!,
      )
    const stale = present.find((entry) => this.#cleanupOf(entry.topic).isCompacted && isReplaced(entry))
    return stale && `${nameOf(stale)} is not compacted away`
  }

  /** Whether an output of the job is `present`, or the job may have had one that is removed. */
  isDone(job: string, present: readonly Entry[]): boolean {
    const outputs = [...this.entries.values()].filter((entry) => entry.job === job && mayBeStored(entry))
    return this.handled.has(job) || outputs.some((each) => present.includes(each) || this.removalOf(each))
  }

  /** Checks the rules that need the offsets of all records, and so cannot be checked at once. */
  check(): void {
    const stored = [...this.entries.values()].filter(({ fate }) => fate === 'stored')
    for (const { topic, partition, from, next, atMs } of this.#gaps.values())
      for (const entry of stored) {
        const { offset = -1 } = entry
        if (entry.topic !== topic || entry.partition !== partition || offset < from || offset >= next)
          continue
        this.demand(this.removalOf(entry, atMs) !== undefined, 'gap', `a reader has skipped ${nameOf(entry)}`)
      }
    const outputs = new Map<string, Entry>()
    // A restore may repeat work.
    for (const entry of stored.filter(({ job, isInherited }) => job !== undefined && !isInherited)) {
      // A schedule that fires again makes two inputs with one id.
      if (mayRepeat(this.entries.get(entry.job!.split(':').at(-1)!)!)) continue
      const other = outputs.get(entry.job!)
      this.demand(!other, 'exactly-once', `${other?.id} and ${entry.id} are both outputs of ${entry.job}`)
      outputs.set(entry.job!, entry)
    }
    for (const entry of stored) if (entry.expected !== undefined) this.#checkCondition(entry)
    for (const sighting of this.#sightings) this.#checkSighting(sighting)
  }

  #checkCondition(entry: Entry): void {
    const others = this.ofKey(entry).filter(
      (other) => mayBeStored(other) && other.sentAtMs <= entry.settledAtMs,
    )
    if (others.some(({ offset }) => offset === undefined)) return
    const before = others
      .filter(({ fate, offset }) => fate === 'stored' && offset! < entry.offset!)
      .toSorted((one, other) => one.offset! - other.offset!)
      .at(-1)
    const holds =
      entry.expected === NO_VALUE
        ? before === undefined || this.#mayHaveNoValue(before, entry.settledAtMs)
        : before?.offset === entry.expected
    const detail = `${nameOf(entry)} expected offset ${entry.expected}, but follows ${before && nameOf(before)}`
    this.demand(holds, 'condition', detail)
  }

  #checkSighting(sighting: Sighting & { readonly atMs: number }): void {
    const { by, key, floor, offset, atMs } = sighting
    const since = this.ofKey(sighting).filter((each) => mayBeStored(each) && (each.offset ?? floor) >= floor)
    const holds =
      offset === NO_VALUE
        ? floor === NO_VALUE ||
          since.some((each) => each.sentAtMs <= atMs && this.#mayHaveNoValue(each, atMs))
        : offset >= floor && since.some((each) => (each.offset ?? offset) === offset)
    this.demand(holds, 'condition', `${by} found ${key} at ${offset}, after a client had seen it at ${floor}`)
    const own = this.entries.get(by)?.offset ?? Infinity
    this.demand(own > offset, 'condition', `${by} is stored at ${own}, but its retry got key-changed`)
  }

  #mayHaveNoValue(latest: Entry, atMs: number): boolean {
    return latest.isTombstone || this.#deletionOf(latest, atMs) !== undefined
  }
}

function mayBeStored({ fate, showsFromMs }: Entry): boolean {
  return fate !== 'absent' && showsFromMs <= performance.now() + CLOCK_SLACK_MS
}

/** A backup may have both the record and its schedule. */
function mayRepeat({ isScheduled = false, isInherited = false }: Entry): boolean {
  return isScheduled && isInherited
}

function nameOf({ id, topic, partition, offset, key, job, isScheduled, isInherited }: Entry): string {
  const notes = [
    `key ${key}`,
    job && `output of ${job}`,
    isScheduled && 'scheduled',
    isInherited && 'inherited',
  ]
  return `${id} (${topic}/${partition}@${offset ?? '?'}, ${notes.filter(Boolean).join(', ')})`
}
