import assert from 'node:assert/strict'
import { test } from 'node:test'
import { crc32 } from 'node:zlib'
import { FIRST_CHAIN, chainEntry } from '../../../src/consensus/paxos/entry.ts'
import { ENTRY_KIND, initialState, type Entry } from '../../../src/consensus/paxos/state.ts'
import { encodeBatch } from '../../../src/services/log/records/record-batch.ts'
import { RecordMachine } from '../../../src/services/log/records/record-machine.ts'
import { JournaledStore } from '../../../src/replication/storage/journaled-store.ts'
import { MemoryNotes, memoryDisk, type MemoryDisk } from '../../support/memory/log-store.ts'
import { MemoryKeyValue } from '../../support/memory/key-value.ts'
import { brokerId, slot } from '../../../src/base/ids.ts'
import { producer, record } from '../entries.ts'
import { crashingFiles, type CrashingFiles } from '../storage/crashing-disk.ts'
import { BROKER, GROUP, STORE, TestHost } from '../storage/samples.ts'

const WINDOW = { dedupWindowMs: 600_000, dedupWindowCount: 1_000 }
/** Small, so that index batches settle within the script. */
const TUNING = { indexSettleBytes: 400, sweepCountMin: 1, sweepCountMax: 3 }
const ORIGIN = { config: 1, round: 1, broker: brokerId(1) }

/** Batches of one producer, some of them repeated. Only the applied state can identify a duplicate. */
function scriptedLog(): readonly Entry[] {
  const sequences = [0, 1, 1, 2, 0, 3, 4, 4, 5, 6, 6, 7]
  let chain = FIRST_CHAIN
  return sequences.map((sequence, place) => {
    const body = encodeBatch({
      records: [record(`value ${sequence}`)],
      appendedAtMs: 1_000 + place,
      idempotency: producer('till', 1, sequence),
      expectedOffset: undefined,
    })
    const facts = {
      slot: slot(place + 1),
      kind: ENTRY_KIND.DATA,
      origin: ORIGIN,
      recordCount: 1,
      crc: crc32(body),
    }
    const entry = chainEntry(chain, facts, body, crc32)
    chain = entry.chain
    return entry
  })
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

/** One replica's storage and state machine, as a partition drives them. */
class Replica {
  readonly host = new TestHost()
  readonly files: CrashingFiles
  readonly machine = new RecordMachine(WINDOW)
  store!: JournaledStore
  stored = 0

  constructor(disk: MemoryDisk) {
    this.files = crashingFiles(disk)
  }

  /** Recovers the store and applies the whole recovered log. */
  async start(): Promise<void> {
    this.store = await JournaledStore.open(this.files, this.host.options(TUNING))
    const [found] = await this.store.recover()
    if (found === undefined) return
    this.machine.restore(await this.store.recoverRows(GROUP), found.applied)
    this.stored = found.applied.slot + found.tail.length
    for (const entry of found.tail) this.apply(entry)
  }

  async create(): Promise<void> {
    const voters = [{ broker: BROKER, store: STORE }]
    const state = initialState({ number: 1, voters, learners: [], fromSlot: slot(0) })
    await this.persist([{ kind: 'state', state }])
  }

  persist(writes: Parameters<JournaledStore['append']>[0]['writes']): Promise<void> {
    return new Promise((resolve) => this.store.append({ group: GROUP, writes, onDurable: resolve }))
  }

  apply(entry: Entry): void {
    this.machine.apply(entry)
    const { nextOffset, lastAppendedAtMs, location } = this.machine
    this.store.indexApplied({
      group: GROUP,
      slot: entry.slot,
      nextOffset,
      lastAppendedAtMs,
      logBytes: 0,
      locations: location === undefined ? [] : [location],
      rows: this.machine.takeRows(),
    })
  }

  async flush(): Promise<void> {
    this.host.elapse()
    await turn()
  }

  async *goOn(log: readonly Entry[]): AsyncGenerator<void> {
    if (this.stored === 0) await this.create()
    for (const entry of log.slice(this.stored)) {
      await this.persist([{ kind: 'entry', entry }])
      this.stored = entry.slot
      this.apply(entry)
      yield
      await this.flush()
      yield
    }
  }

  /** The state on which two replicas with the same log must agree. */
  async digest(): Promise<string> {
    await this.flush()
    const locations = await this.store.readLocations(GROUP, 0, 1_000)
    const rows = await this.store.recoverRows(GROUP)
    const text = rows.map(({ key, value }) => `${hex(key)}=${hex(value ?? new Uint8Array())}`)
    const offsets = locations.map((location) => `${location.slot}:${location.baseOffset}`)
    return [this.machine.nextOffset, ...offsets, ...text].join(' ')
  }
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex')
}

/*
 * etcd #13766 (PR #13967) and redpanda #29849: the applied index was saved separately from the applied data, and a
 * crash in between made replicas diverge. This test crashes at every step of a short script, and loses none, one or all
 * of the unsynced index batches.
 */
test('bug 14: a crash at any write boundary leads to the same state as no crash', async () => {
  const log = scriptedLog()
  const whole = new Replica(memoryDisk())
  await whole.start()
  for await (const _ of whole.goOn(log));
  const expected = await whole.digest()
  assert.match(expected, /^8 /, 'Twelve batches contain eight distinct records.')
  let crashCount = 0
  for (let boundary = 0; boundary < 2 * log.length; boundary++) {
    const replica = new Replica(memoryDisk())
    await replica.start()
    let step = 0
    for await (const _ of replica.goOn(log)) if (step++ === boundary) break
    const { journal, index } = replica.files
    const batchCount = index.written.length
    for (let lost = -1; lost <= batchCount; lost++) {
      const left: MemoryDisk = {
        ...memoryDisk(),
        identity: replica.files.identity as MemoryDisk['identity'],
        journal: await journal.crash(() => false, 0),
        index: await index.crash((at) => lost === batchCount || at === lost, TUNING.indexSettleBytes),
      }
      const again = new Replica(left)
      await again.start()
      assert.equal(again.stored, replica.stored, 'The synced entries are recovered.')
      for await (const _ of again.goOn(log));
      assert.equal(await again.digest(), expected, `Crash at step ${boundary}, lost index batch ${lost}.`)
      crashCount++
    }
  }
  assert.ok(crashCount > 150, `${crashCount} crashes`)
})

test('bug 14: a replica that lost its whole index rebuilds the same state', async () => {
  const log = scriptedLog()
  const replica = new Replica(memoryDisk())
  await replica.start()
  for await (const _ of replica.goOn(log));
  const expected = await replica.digest()
  const { journal, identity } = replica.files
  const left = {
    journal: await journal.crash(() => false, 0),
    index: new MemoryKeyValue(),
    identity: identity as MemoryDisk['identity'],
    notes: new MemoryNotes(),
  }
  const again = new Replica(left)
  await again.start()
  assert.equal(await again.digest(), expected)
})
