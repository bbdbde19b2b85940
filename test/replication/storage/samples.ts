import { readdir } from 'node:fs/promises'
import { setImmediate } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import { chainEntry } from '../../../src/consensus/paxos/entry.ts'
import { ENTRY_KIND, initialState, type Entry, type StateRecord } from '../../../src/consensus/paxos/state.ts'
import type { Write } from '../../../src/consensus/paxos/effects.ts'
import { brokerId, groupId, slot, storeId, type GroupId, type Slot } from '../../../src/base/ids.ts'
import type { JournaledStore } from '../../../src/replication/storage/journaled-store.ts'
import type { KeyValue } from '../../../src/replication/storage/key-value.ts'
import { tagRange } from '../../../src/replication/storage/keys.ts'
import type { DamageReport, LogStore } from '../../../src/replication/storage/log-store.ts'
import { openMemoryStore } from '../../support/memory/log-store.ts'
import type { StoreFiles, StoreOptions, StoreTuning } from '../../../src/replication/storage/options.ts'

export const GROUP = groupId(7)
export const OTHER = groupId(8)
export const BROKER = brokerId(1)
export const STORE = storeId('00112233445566778899aabbccddeeff')

export function ballot(round: number): Entry['origin'] {
  return { config: 1, round, broker: BROKER }
}

/** Generates writes as the core would, with consistent slots and chain values. */
export class SampleLog {
  state: StateRecord
  /** Chain values by slot. Index 0 precedes the first entry. */
  readonly #chains: number[] = [0]

  constructor() {
    this.state = initialState({
      number: 1,
      voters: [{ broker: BROKER, store: STORE }],
      learners: [],
      fromSlot: slot(0),
    })
  }

  get lastSlot(): number {
    return this.#chains.length - 1
  }

  chainAt(at: number): number {
    return this.#chains[at] ?? 0
  }

  /** Entries from this slot on, which drop everything above. */
  entries(from: number, bodies: readonly string[], round = 1): Entry[] {
    this.#chains.length = from
    return bodies.map((text, index) => {
      const body = Buffer.from(text)
      const facts = {
        slot: slot(from + index),
        kind: ENTRY_KIND.DATA,
        origin: ballot(round),
        recordCount: 1,
        crc: crc32(body),
      }
      const entry = chainEntry(this.chainAt(from + index - 1), facts, body, crc32)
      this.#chains.push(entry.chain)
      return entry
    })
  }

  /** A state record with this promise, cutting the log to `lastSlot`. */
  promise(round: number, lastSlot = this.lastSlot): Write {
    this.#chains.length = lastSlot + 1
    this.state = { ...this.state, promised: ballot(round), lastSlot: slot(lastSlot) }
    return { kind: 'state', state: this.state }
  }

  write(from: number, bodies: readonly string[], round = 1): Write[] {
    return this.entries(from, bodies, round).map((entry) => ({ kind: 'entry', entry }))
  }
}

/** Store options with a manual clock and scheduler. */
export class TestHost {
  nowMs = 0
  readonly failures: Error[] = []
  readonly warnings: string[] = []
  readonly damage: DamageReport[] = []
  idleCount = 0
  readonly #scheduled: (() => void)[] = []

  options(tuning: Partial<StoreTuning> = {}): StoreOptions {
    return {
      brokerId: BROKER,
      randomStoreId: () => STORE,
      nowMs: () => this.nowMs,
      schedule: (run) => void this.#scheduled.push(run),
      onFailure: (error) => void this.failures.push(error),
      onWarning: (sentence) => void this.warnings.push(sentence),
      onDamaged: (report) => void this.damage.push(report),
      onIdle: () => void this.idleCount++,
      tuning,
    }
  }

  get scheduledCount(): number {
    return this.#scheduled.length
  }

  /** Lets the store flush its index and run a sweeper step, `times` times. */
  readonly flush = async (times = 1): Promise<void> => {
    for (let time = 0; time < times; time++) {
      this.elapse()
      await setImmediate()
    }
  }

  /** Runs what was scheduled up to now: the lazy writes of the index. */
  elapse(): void {
    for (const run of this.#scheduled.splice(0)) run()
  }
}

/** Opens and recovers a store on in-memory files. */
export async function startStore(files: StoreFiles, tuning: Partial<StoreTuning> = {}) {
  const host = new TestHost()
  const store = await openMemoryStore(files, host.options(tuning))
  return { host, store, groups: await store.recover(), flush: host.flush }
}

export function rowsWithTag(database: KeyValue, tag: number) {
  return database.scan({ ...tagRange(tag, tag + 1), countMax: 10_000 })
}

/** A copy with another byte at one place. */
export function flippedAt(value: Uint8Array, at: number): Buffer {
  const flipped = Buffer.from(value)
  flipped[at] = (flipped[at] as number) ^ 0x10
  return flipped
}

/** Appends and waits until it is durable. */
export function persist(
  store: JournaledStore,
  group: GroupId,
  writes: readonly Write[],
  known = 0,
): Promise<void> {
  return new Promise((resolve) => store.append({ group, writes, known: slot(known), onDurable: resolve }))
}

export async function bodiesOf(
  store: JournaledStore,
  from: number,
  to: number,
  group = GROUP,
): Promise<string[]> {
  const entries = await store.readEntries(group, from as Slot, to as Slot, 1e9)
  return entries.map((entry) => Buffer.from(entry.body).toString())
}

/** Locations of one record each: slot s holds offset s - 1, appended at 1000 * s. */
export function applied(to: number, from = 1, group = GROUP): Parameters<JournaledStore['indexApplied']>[0] {
  const locations = Array.from({ length: Math.max(0, to - from + 1) }, (_, index) => ({
    slot: slot(from + index),
    baseOffset: from + index - 1,
    recordCount: 1,
    appendedAtMs: 1_000 * (from + index),
  }))
  const rows = [{ key: Buffer.from('last'), value: Buffer.from(String(to)) }]
  return { group, slot: slot(to), nextOffset: to, lastAppendedAtMs: 1_000 * to, logBytes: 0, locations, rows }
}

/** The location whose batch holds `offset`, or the first one after it. Undefined at the end of the log. */
export async function locationAt(store: Pick<LogStore, 'readLocations'>, group: GroupId, offset: number) {
  return (await store.readLocations(group, offset, 1))[0]
}

export async function tablesIn(folder: string): Promise<readonly string[]> {
  return (await readdir(folder)).filter((name) => name.endsWith('.ldb')).sort()
}
