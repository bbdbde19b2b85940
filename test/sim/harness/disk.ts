import { JournaledStore } from '../../../src/replication/storage/journaled-store.ts'
import type { DerivedDatabase } from '../../../src/replication/storage/key-value.ts'
import { JOURNAL_TAG, numberOf, recordKey, tagRange } from '../../../src/replication/storage/keys.ts'
import type { DamageReport } from '../../../src/replication/storage/log-store.ts'
import { raiseDoubt } from '../../../src/replication/storage/notes.ts'
import { MemoryKeyValue } from '../../support/memory/key-value.ts'
import { storeId, type BrokerId, type ReplicaId, type StoreId } from '../../../src/base/ids.ts'
import type { EventQueue } from '../../support/event-queue.ts'
import type { Random } from '../../support/random.ts'
import { operationOf, corruptBody, corruptRecord, type OfflineCorruption } from './corruption.ts'
import { FaultyDatabase, type DatabaseTiming, type DurableData } from './database.ts'
import { afterLogDamage, type LogDamage } from './level-log.ts'
import type { SharedMutant } from './mutant.ts'
import type { SharedSwarm } from './swarm.ts'
import { TRACED, type Trace } from './trace.ts'
import { MemoryIdentityFile, MemoryNotes } from '../../support/memory/log-store.ts'

export interface DiskContext {
  readonly queue: EventQueue
  readonly trace: Trace
  readonly swarm: SharedSwarm
  readonly mutant: SharedMutant
  /** The fault phase is over for this disk. */
  readonly isHealed: boolean
  /** How a broker's disk is corrupted while the broker is down. By default it is not. */
  readonly corruptionOf?: (broker: BrokerId) => OfflineCorruption | undefined
}

/** The process that uses a disk. */
export interface DiskUser {
  nowMs(): number
  schedule(run: () => void, delayMs: number): void
  onFailure(error: Error): void
  onIdle(): void
  onDamaged(report: DamageReport): void
  whenAwake(run: () => void): void
  /** Reports the free space. By default it is unlimited. */
  space?(): Promise<{ readonly freeBytes: number; readonly full: boolean }>
}

const INDEX_LOSSES = ['nothing', 'end', 'holes', 'unsynced', 'everything'] as const

/**
 * One broker's disk, used by the real storage code. In a power cut, the journal may lose any suffix of its unsynced
 * batches, and the index may lose any batches that are not in a synced table.
 */
export class Disk {
  private readonly self: ReplicaId
  private readonly context: DiskContext
  private readonly random: Random
  private identity = new MemoryIdentityFile()
  private notes = new MemoryNotes()
  private readonly journal: DurableData = { contents: new MemoryKeyValue() }
  private readonly index: DurableData = { contents: new MemoryKeyValue() }
  private databases: { readonly journal: FaultyDatabase; readonly index: FaultyDatabase } | undefined
  /** No other fault touches it, so a key index may meet a journal that was wiped or restored. */
  private keys: DurableData | undefined
  private openKeys: FaultyDatabase | undefined
  private stalledUntilMs = 0
  private copied:
    | { readonly journal: MemoryKeyValue; readonly index: MemoryKeyValue; readonly notes: MemoryNotes }
    | undefined
  private wipeCount = 0
  /** Changes when the disk is wiped. */
  storeId: StoreId

  constructor(self: ReplicaId, context: DiskContext, random: Random) {
    this.self = self
    this.context = context
    this.random = random
    this.storeId = self.store
  }

  async open(user: DiskUser): Promise<JournaledStore> {
    const { context, self } = this
    const { swarm, mutant } = context
    const { indexSettleBytes } = swarm.storeTuning
    if (mutant.tampersIndex !== undefined) await mutant.tampersIndex(this.index.contents)
    const corruption = context.corruptionOf?.(self.broker)
    if (corruption !== undefined && !context.isHealed) await this.corruptOffline(corruption)
    const journal = new FaultyDatabase(this.journal, this.timing(user), {
      settleBytes: Infinity,
      isLying: mutant.isDiskLying === true,
      alters: mutant.altersJournal,
    })
    const index = new FaultyDatabase(this.index, this.timing(user), {
      settleBytes: indexSettleBytes,
      isLying: false,
    })
    this.databases = { journal, index }
    return JournaledStore.open(
      { journal, index, keys: this.keysOf(user), identity: this.identity, notes: this.notes },
      {
        brokerId: self.broker,
        randomStoreId: () => this.storeId,
        nowMs: () => user.nowMs(),
        schedule: (run, delayMs) => user.schedule(run, delayMs),
        onFailure: (error) => user.onFailure(error),
        onIdle: () => user.onIdle(),
        onDamaged: (report) => user.onDamaged(report),
        ...(user.space === undefined ? {} : { space: user.space }),
        tuning: swarm.storeTuning,
      },
    )
  }

  /** The rows of the key indexes, as the running process sees them. */
  get keyRowCount(): number {
    return (this.openKeys ?? this.keys?.contents)?.pairCount ?? 0
  }

  private keysOf(user: DiskUser): DerivedDatabase {
    return {
      exists: async () => this.keys !== undefined,
      open: async () => {
        const options = { settleBytes: this.context.swarm.storeTuning.indexSettleBytes, isLying: false }
        this.keys ??= { contents: new MemoryKeyValue() }
        return (this.openKeys = new FaultyDatabase(this.keys, this.timing(user), options))
      },
      destroy: async () => void (this.keys = this.openKeys = undefined),
      close: async () => {},
    }
  }

  /** Delays the completion of new writes until `durationMs` has passed. */
  stall(durationMs: number): void {
    this.stalledUntilMs = Math.max(this.stalledUntilMs, this.context.queue.nowMs + durationMs)
  }

  /** Flips a bit in the body of a random entry. */
  flipBit(): void {
    const { databases, journal, random } = this
    void corruptBody(journal.contents, random).then((corrupted) => {
      if (corrupted !== undefined) void databases?.journal.corrupt(operationOf(corrupted))
    })
  }

  private async corruptOffline({ valuesMax, corruptsRecords }: OfflineCorruption): Promise<void> {
    const { random, journal, index, self, context } = this
    let corruptedCount = 0
    for (let left = random.integer(valuesMax + 1); left > 0; left--) {
      const corrupted =
        corruptsRecords && random.chance(0.5)
          ? await corruptRecord({ journal: journal.contents, index: index.contents }, random)
          : await corruptBody(journal.contents, random)
      if (corrupted === undefined) continue
      await journal.contents.batch([operationOf(corrupted)], { sync: true })
      corruptedCount++
    }
    context.trace.note(
      TRACED.FAULT,
      self.broker,
      corruptedCount,
      () => `${corruptedCount} values are corrupted on the disk of broker ${self.broker}`,
    )
  }

  /** Fails all writes until the process ends. Returns false if no process uses the disk. */
  breakWith(error: Error): boolean {
    this.databases?.journal.breakWith(error)
    this.databases?.index.breakWith(error)
    return this.databases !== undefined
  }

  /** Ends a stall, and cancels a write error that has not occurred yet. */
  heal(): void {
    this.stalledUntilMs = 0
    this.databases?.journal.cancelFailure()
    this.databases?.index.cancelFailure()
  }

  crash(): void {
    const { databases, random, context, self } = this
    this.databases = undefined
    if (databases === undefined) return
    const { journal, index } = databases
    const keptOfJournal = random.integer(journal.unsafeCount + 1)
    const loss = this.drawIndexLoss()
    context.trace.note(TRACED.CRASH, self.broker, keptOfJournal, () => {
      return `the disk of broker ${self.broker} keeps ${keptOfJournal} of ${journal.unsafeCount} journal batches; of ${index.unsafeCount} index batches it loses: ${loss}`
    })
    journal.crash((batch) => batch < keptOfJournal)
    const keptOfIndex =
      loss === 'end' ? random.integer(index.unsafeCount + 1) : loss === 'unsynced' ? 0 : Infinity
    index.crash((batch) => batch < keptOfIndex && (loss !== 'holes' || random.chance(0.6)))
    if (loss === 'everything') this.index.contents = new MemoryKeyValue()
    this.openKeys?.crash(() => loss === 'nothing' || (loss !== 'unsynced' && random.chance(0.6)))
    this.openKeys = undefined
  }

  /** Erases the disk. It gets a new store id, unless a mutant keeps the old one. */
  wipe(keepsStoreId: boolean): void {
    this.journal.contents = new MemoryKeyValue()
    this.index.contents = new MemoryKeyValue()
    this.identity = new MemoryIdentityFile()
    this.notes = new MemoryNotes()
    if (keepsStoreId) return
    const number = (0xff - this.wipeCount++).toString(16).padStart(2, '0')
    this.storeId = storeId(`${'f'.repeat(14)}${number}${this.storeId.slice(16)}`)
  }

  /** Replaces a fenced store with an empty one, as a real broker does at startup. */
  async setAsideFenced(): Promise<void> {
    const { storeId: replaced } = this
    const { storeId: fenced } = ((await this.notes.read('fenced')) ?? {}) as { readonly storeId?: string }
    if (fenced === replaced) await this.setAside()
  }

  /** Replaces the store with an empty one that is not allowed to bootstrap a cluster. */
  async setAside(): Promise<void> {
    const { storeId: replaced } = this
    this.wipe(false)
    await this.notes.write('replaces', { storeId: replaced })
  }

  /** Becomes a snapshot of another disk, which has only what is durable there. */
  copyFrom({ journal, index, identity, notes, wipeCount }: Disk): void {
    this.journal.contents = journal.contents.copy()
    this.index.contents = index.contents.copy()
    this.identity = identity.copy()
    this.notes = notes.copy()
    this.wipeCount = wipeCount
  }

  /** Takes a backup for `restore`. */
  copy(): void {
    const { journal, index, notes } = this
    this.copied = { journal: journal.contents.copy(), index: index.contents.copy(), notes: notes.copy() }
  }

  /** Restores the backup if its journal ends before `known`. Returns whether it did. */
  async restore(known: number): Promise<boolean> {
    const { copied } = this
    // A backup of an unformatted disk would amount to `wipe`, which is a different fault.
    if (copied === undefined || copied.journal.pairCount === 0) return false
    if ((await lastRecord(copied.journal)) >= known) return false
    this.journal.contents = copied.journal
    this.index.contents = copied.index
    this.notes = copied.notes
    return true
  }

  /** Deletes the journal records above `keptLsn`, and optionally the index. Returns whether any record was lost. */
  async loseEnd(keptLsn: number, losesIndex: boolean): Promise<boolean> {
    const { contents } = this.journal
    if (keptLsn < 1 || (await lastRecord(contents)) <= keptLsn) return false
    const { below } = RECORDS
    const lost = await contents.scan({
      from: recordKey(keptLsn + 1),
      below,
      countMax: Number.MAX_SAFE_INTEGER,
    })
    await contents.batch(
      lost.map(({ key }) => ({ type: 'del', key })),
      { sync: true },
    )
    if (losesIndex) this.index.contents = new MemoryKeyValue()
    return true
  }

  /**
   * Damages LevelDB's log, which holds the journal's newest records, and does what the next start does before it opens the journal. If
   * records are lost, so is the index, which would otherwise reveal most losses.
   */
  async damageLog(damage: LogDamage, random: Random): Promise<void> {
    const { contents } = this.journal
    const newest = await contents.scan({ ...RECORDS, reverse: true, countMax: 1 + random.integer(30) })
    const { lost, doubt } = afterLogDamage(newest.toReversed(), damage, random, this.context.mutant)
    await contents.batch(
      lost.map(({ key }) => ({ type: 'del', key })),
      { sync: true },
    )
    if (lost.length > 0) this.index.contents = new MemoryKeyValue()
    if (doubt !== undefined) await raiseDoubt(this.notes, doubt)
  }

  private drawIndexLoss(): (typeof INDEX_LOSSES)[number] {
    const { indexLossWeights } = this.context.swarm
    // Only the index identifies corrupted records. Losing it too would invalidate the whole store.
    const mayLoseAll = this.context.corruptionOf?.(this.self.broker)?.corruptsRecords !== true
    let left = this.random.next() * indexLossWeights.reduce((sum, weight) => sum + weight, 0)
    for (const [place, loss] of INDEX_LOSSES.entries()) {
      left -= indexLossWeights[place] ?? 0
      if (left < 0) return loss === 'everything' && !mayLoseAll ? 'nothing' : loss
    }
    return 'nothing'
  }

  /** Each database writes one batch after the other. */
  private timing(user: DiskUser): DatabaseTiming {
    const { context, random } = this
    const { queue, swarm } = context
    let freeAtMs = 0
    return {
      afterWrite: (run) => {
        const latencyMs = context.isHealed
          ? 1
          : Math.min(swarm.diskMaxMs, random.exponential(swarm.diskMeanMs))
        freeAtMs = Math.max(freeAtMs, queue.nowMs + latencyMs, context.isHealed ? 0 : this.stalledUntilMs)
        queue.after(freeAtMs - queue.nowMs, run)
      },
      resume: (run) => user.whenAwake(run),
    }
  }
}

const RECORDS = tagRange(JOURNAL_TAG.RECORD, JOURNAL_TAG.RECORD + 1)

async function lastRecord(journal: MemoryKeyValue): Promise<number> {
  const [last] = await journal.scan({ ...RECORDS, reverse: true, countMax: 1 })
  return last === undefined ? 0 : numberOf(last.key)
}
