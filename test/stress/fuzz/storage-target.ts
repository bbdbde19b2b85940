import assert from 'node:assert/strict'
import fc from 'fast-check'
import type { JournaledStore } from '../../../src/replication/storage/journaled-store.ts'
import type { KeyValue, WriteOperation, Pair } from '../../../src/replication/storage/key-value.ts'
import { IDENTITY_KEY } from '../../../src/replication/storage/keys.ts'
import type { RecoveredGroup } from '../../../src/replication/storage/log-store.ts'
import {
  MemoryIdentityFile,
  MemoryNotes,
  openMemoryStore,
  type MemoryDisk,
} from '../../support/memory/log-store.ts'
import { MemoryKeyValue } from '../../support/memory/key-value.ts'
import {
  DamagedEntryError,
  DamagedIndexError,
  DamagedStoreError,
  DataFolderError,
} from '../../../src/replication/storage/storage-errors.ts'
import type { GroupId } from '../../../src/base/ids.ts'
import {
  applied,
  bodiesOf,
  GROUP,
  OTHER,
  persist,
  SampleLog,
  TestHost,
} from '../../replication/storage/samples.ts'
import { ByteSource } from './byte-source.ts'
import type { FuzzTarget } from './target.ts'

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

/** A group's contents before the damage. */
interface Written {
  readonly round: number
  readonly bodies: readonly string[]
  /** Chain value at every slot from 0 on. */
  readonly chains: readonly number[]
}

interface WrittenDisk {
  readonly disk: MemoryDisk
  readonly groups: ReadonlyMap<GroupId, Written>
}

/** Several index batches, a cut log, applied rows, a sweep and a tail that the index has not seen. */
async function writeDisk(): Promise<WrittenDisk> {
  const disk: MemoryDisk = {
    journal: new MemoryKeyValue(),
    index: new MemoryKeyValue(),
    identity: new MemoryIdentityFile(),
    notes: new MemoryNotes(),
  }
  const host = new TestHost()
  const tuning = { indexSettleBytes: 300, sweepCountMin: 1, sweepCountMax: 2 }
  const store = await openMemoryStore(disk, host.options(tuning))
  await store.recover()
  const flush = async (): Promise<void> => {
    host.elapse()
    await turn()
  }
  const log = new SampleLog()
  const other = new SampleLog()
  await persist(store, GROUP, [log.promise(1), ...log.write(1, ['a', 'b', 'c'])])
  await persist(store, OTHER, [other.promise(1)])
  await flush()
  await persist(store, GROUP, [log.promise(2, 2), ...log.write(3, ['C', 'D'], 2)])
  store.indexApplied(applied(3))
  await flush()
  for (let round = 2; round <= 5; round++) await persist(store, OTHER, [other.promise(round)])
  await flush()
  await persist(store, GROUP, log.write(5, ['e', 'f'], 2))
  store.indexApplied(applied(5, 4))
  await flush()
  await persist(store, OTHER, other.write(1, ['x'], 5))
  await flush()
  await persist(store, GROUP, log.write(7, ['g'], 2))
  const chainsOf = (of: SampleLog): number[] =>
    Array.from({ length: of.lastSlot + 1 }, (_, at) => of.chainAt(at))
  return {
    disk,
    groups: new Map([
      [GROUP, { round: 2, bodies: ['a', 'b', 'C', 'D', 'e', 'f', 'g'], chains: chainsOf(log) }],
      [OTHER, { round: 5, bodies: ['x'], chains: chainsOf(other) }],
    ]),
  }
}

const everything = { from: Buffer.from([0]), below: Buffer.from([0xff]), countMax: 10_000 }

/**
 * Damage to the databases. Only values change in the journal, because gaps in the LSNs reveal missing keys.
 * test/replication/storage/recovery-property.test.ts covers index batches lost in a power failure.
 */
type Damage =
  | { readonly kind: 'value'; readonly database: 'journal' | 'index' }
  | { readonly kind: 'key' | 'swap'; readonly database: 'index' }

const damage: fc.Arbitrary<Damage> = fc.oneof(
  { weight: 3, arbitrary: fc.constant({ kind: 'value', database: 'journal' } as const) },
  { weight: 3, arbitrary: fc.constant({ kind: 'value', database: 'index' } as const) },
  {
    weight: 3,
    arbitrary: fc.constantFrom('key', 'swap').map((kind) => ({ kind, database: 'index' }) as const),
  },
)

async function mutate(database: MemoryKeyValue, { kind }: Damage, source: ByteSource): Promise<void> {
  const pairs = (await database.scan(everything)).filter(({ key }) => Buffer.compare(key, IDENTITY_KEY) !== 0)
  const { random } = source
  const { key, value } = random.pick(pairs)
  const other: Pair = random.pick(pairs)
  const operations: WriteOperation[] =
    kind === 'value'
      ? [{ type: 'put', key, value: random.chance(0.7) ? source.flip(value) : source.mutate(value) }]
      : kind === 'swap'
        ? [
            { type: 'put', key, value: other.value },
            { type: 'put', key: other.key, value },
          ]
        : [
            { type: 'del', key },
            { type: 'put', key: source.flip(key), value },
          ]
  await database.batch(operations, { sync: true })
}

function expectTyped(error: unknown): void {
  const isTyped =
    error instanceof DamagedStoreError ||
    error instanceof DamagedEntryError ||
    error instanceof DamagedIndexError ||
    error instanceof DataFolderError
  assert.ok(isTyped, error instanceof Error ? error.stack : String(error))
}

/** Every read returns the written data or reports damage. */
async function check(
  store: JournaledStore,
  found: readonly RecoveredGroup[],
  groups: WrittenDisk['groups'],
): Promise<void> {
  assert.deepEqual(found.map(({ group }) => group).sort(), [...groups.keys()].sort())
  for (const recovered of found) {
    const { group, state, applied: done } = recovered
    const written = groups.get(group) as Written
    assert.equal(state.promised.round, written.round, 'A promise is never forgotten silently.')
    checkTail(recovered, written)
    await checkEntries(store, group, written)
    await tolerate(async () => {
      const locations = await store.readLocations(group, 0, 100)
      const offsets = locations.map((location) => location.baseOffset)
      assert.deepEqual(offsets, [...Array(done.nextOffset).keys()], 'No record is skipped silently.')
    })
    await tolerate(async () => {
      const rows = (await store.recoverRows(group)).map(({ value }) => Buffer.from(value ?? []).toString())
      assert.deepEqual(
        rows,
        done.slot === 0 ? [] : [String(done.slot)],
        'Rows are those of the applied slot.',
      )
    })
  }
}

/** Every unapplied slot is intact, or is reported as damaged with the chain values needed to verify a repair. */
function checkTail({ applied: done, chainAtApplied, tail, damaged }: RecoveredGroup, written: Written): void {
  const { bodies, chains } = written
  assert.equal(chainAtApplied, chains[done.slot])
  for (const { slot, body, chain } of tail) {
    assert.deepEqual([Buffer.from(body).toString(), chain], [bodies[slot - 1], chains[slot]])
  }
  for (const { slot, chain, chainBefore } of damaged) {
    assert.deepEqual([chain, chainBefore], [chains[slot], chains[slot - 1]])
  }
  const reported = [...tail, ...damaged].map(({ slot }) => slot).filter((slot) => slot > done.slot)
  assert.deepEqual(
    reported.sort((a, b) => a - b),
    Array.from({ length: bodies.length - done.slot }, (_, index) => done.slot + 1 + index),
    'No slot is missing silently.',
  )
}

/** Continues reading after each damaged entry. */
async function checkEntries(store: JournaledStore, group: GroupId, { bodies }: Written): Promise<void> {
  for (let slot = 1; slot <= bodies.length;) {
    let read: readonly string[] = []
    await tolerate(async () => {
      read = await bodiesOf(store, slot, 100, group)
      assert.ok(read.length > 0, 'No slot is missing silently.')
    })
    assert.deepEqual(read, bodies.slice(slot - 1, slot - 1 + read.length))
    slot += Math.max(1, read.length)
  }
}

async function tolerate(read: () => Promise<void>): Promise<void> {
  try {
    await read()
  } catch (error) {
    if (error instanceof assert.AssertionError) throw error
    expectTyped(error)
  }
}

async function open(disk: {
  readonly journal: KeyValue
  readonly index: KeyValue
  readonly identity: MemoryIdentityFile
  readonly notes: MemoryNotes
}): Promise<void | { readonly store: JournaledStore; readonly found: readonly RecoveredGroup[] }> {
  try {
    const store = await openMemoryStore(disk, new TestHost().options())
    return { store, found: await store.recover() }
  } catch (error) {
    expectTyped(error)
  }
}

/** Recovery from damaged databases either finds all data or reports damage. */
export const storageTarget: FuzzTarget = {
  name: 'a store with flipped, lost and misplaced bytes',
  boundedCases: 1_500,
  async run({ cases, seed }) {
    const { disk, groups } = await writeDisk()
    let openedCount = 0
    await fc.assert(
      fc.asyncProperty(fc.array(damage, { minLength: 1, maxLength: 3 }), fc.nat(), async (damages, draw) => {
        const source = new ByteSource(draw)
        const left = {
          journal: disk.journal.copy(),
          index: disk.index.copy(),
          identity: disk.identity,
          notes: new MemoryNotes(),
        }
        for (const one of damages) await mutate(left[one.database], one, source)
        const opened = await open(left)
        if (opened === undefined) return
        openedCount++
        await check(opened.store, opened.found, groups)
      }),
      { numRuns: cases, seed },
    )
    if (cases < 200) return
    const sentence = `${openedCount} of ${cases} damaged stores were opened.`
    assert.ok(openedCount > cases / 20 && openedCount < cases, sentence)
  },
}
