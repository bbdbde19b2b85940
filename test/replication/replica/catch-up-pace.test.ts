import assert from 'node:assert/strict'
import { crc32 } from 'node:zlib'
import { chainEntry, FIRST_CHAIN } from '../../../src/consensus/paxos/entry.ts'
import type { Message } from '../../../src/consensus/paxos/messages.ts'
import { ENTRY_KIND, type Entry } from '../../../src/consensus/paxos/state.ts'
import { CATCH_UP_BYTES_MAX, CatchUpPace } from '../../../src/replication/replica/catch-up-pace.ts'
import { Loop } from '../../../src/replication/replica/loop.ts'
import { operationBytes, type WriteOperation } from '../../../src/replication/storage/key-value.ts'
import { brokerId, groupId, slot } from '../../../src/base/ids.ts'
import { ballot } from '../../consensus/paxos/lone-replica.ts'
import { PausableKeyValue } from '../../support/memory/pausable-key-value.ts'
import { turns, VirtualClock } from '../../support/virtual-clock.ts'
import { openReplica } from '../lone-replica.ts'
import { test } from '../../support/runner/tiers.ts'

type SyncRequest = Extract<Message, { kind: 'syncRequest' }>

const MIB = 1024 * 1024
const TWO = brokerId(2)
const CHUNK_MS = 8
const CHUNK_COUNT = 100
const ENTRIES_A_CHUNK = 8
const COMMIT = slot(CHUNK_COUNT * ENTRIES_A_CHUNK)
const REQUEST: SyncRequest = { kind: 'syncRequest', fromSlot: slot(1), resetSlot: slot(0), part: 0 }
const CHUNK: Message = { kind: 'syncChunk', fromSlot: slot(1), entries: [], commit: slot(0) }

/** After `slowBy`, writing one MiB takes as long as receiving two chunks, and the data is discarded. */
class SlowKeyValue extends PausableKeyValue {
  #clock: VirtualClock | undefined

  slowBy(clock: VirtualClock): void {
    this.#clock = clock
  }

  override async batch(
    operations: readonly WriteOperation[],
    options: { readonly sync: boolean },
  ): Promise<void> {
    const clock = this.#clock
    if (clock === undefined) return super.batch(operations, options)
    const ms = (2 * CHUNK_MS * operationBytes(operations)) / MIB
    await new Promise<void>((resolve) => clock.later(resolve, ms))
  }
}

/** The responses of a peer, each with one MiB of chosen entries. */
function* chunks(): Generator<Extract<Message, { kind: 'syncChunk' }>, never> {
  const body = new Uint8Array(MIB / ENTRIES_A_CHUNK)
  const facts = { origin: ballot(1, 2), kind: ENTRY_KIND.DATA, recordCount: 1, crc: crc32(body) }
  let chain = FIRST_CHAIN
  for (let first = 1; ; first += ENTRIES_A_CHUNK) {
    const entries: Entry[] = []
    for (let place = first; place < first + ENTRIES_A_CHUNK; place++) {
      const entry = chainEntry(chain, { ...facts, slot: slot(place) }, body, crc32)
      entries.push(entry)
      chain = entry.chain
    }
    yield { kind: 'syncChunk', fromSlot: slot(first), entries, commit: COMMIT }
  }
}

test('a replica that catches up faster than its disk writes waits for the disk, and arrives @long', async () => {
  const journal = new SlowKeyValue()
  const { clock, store, replica, sent, failures } = await openReplica({ voterCount: 3, journal })
  journal.slowBy(clock)
  const answers = chunks()
  replica.onCommitHint(TWO, COMMIT)
  let pendingBytesMax = 0
  let oldestPendingMs = 0
  const beganAtMs = clock.nowMs()
  while (replica.appliedSlot < COMMIT || store.usage().pendingBytes > 0) {
    await turns(3)
    for (const { message } of sent.splice(0)) {
      if (message.kind !== 'syncRequest') continue
      const chunk = answers.next().value
      assert.equal(message.fromSlot, chunk.fromSlot)
      clock.later(() => replica.receive(TWO, chunk), CHUNK_MS)
    }
    clock.advance(2)
    pendingBytesMax = Math.max(pendingBytesMax, store.usage().pendingBytes)
    oldestPendingMs = Math.max(oldestPendingMs, store.usage().oldestPendingMs)
    assert.ok(clock.nowMs() - beganAtMs < 3 * CHUNK_MS * CHUNK_COUNT, 'The disk is at work all the time.')
  }
  assert.ok(pendingBytesMax <= CATCH_UP_BYTES_MAX + MIB, `${pendingBytesMax} bytes waited for the disk.`)
  assert.ok(oldestPendingMs < 1_000, `A write waited for ${oldestPendingMs} ms.`)
  assert.deepEqual(failures, [])
})

/** A pace over a disk whose backlog the test controls. */
function openPace() {
  const clock = new VirtualClock()
  const disk = { pendingBytes: 0, oldestPendingMs: 0 }
  const usage = () => ({ ...disk, journalBytes: 0, syncCount: 0, syncedWriteCount: 0 })
  const pace = new CatchUpPace({ usage }, new Loop(clock, () => true))
  return { clock, disk, pace }
}

test('a thousand groups that catch up at once share one disk', async () => {
  const { clock, disk, pace } = openPace()
  let arrived = 0
  let pendingBytesMax = 0
  const pull = (id: number, chunkCount: number): void => {
    if (chunkCount === 0) return void arrived++
    const group = groupId(id)
    const answer = () => {
      pace.heard(group, CHUNK)
      disk.pendingBytes += MIB
      pendingBytesMax = Math.max(pendingBytesMax, disk.pendingBytes)
      pull(id, chunkCount - 1)
    }
    pace.ask(group, REQUEST, () => void clock.later(answer, 5))
  }
  for (let id = 1; id <= 1_000; id++) pull(id, 2)
  for (let ms = 0; arrived < 1_000 && ms < 5_000; ms += 2) {
    clock.advance(2)
    disk.pendingBytes = Math.max(0, disk.pendingBytes - MIB)
    await turns(1)
  }
  assert.equal(arrived, 1_000)
  assert.ok(pendingBytesMax <= CATCH_UP_BYTES_MAX + MIB, `${pendingBytesMax} bytes waited for the disk.`)
})

test('only the last request of a group is kept, and is sent once the disk has caught up', async () => {
  const { clock, disk, pace } = openPace()
  const left: string[] = []
  disk.pendingBytes = CATCH_UP_BYTES_MAX
  pace.ask(groupId(1), REQUEST, () => left.push('older'))
  pace.ask(groupId(1), REQUEST, () => left.push('newer'))
  await turns(2)
  clock.advance(1_000)
  await turns(2)
  assert.deepEqual(left, [])
  disk.pendingBytes = 0
  clock.advance(10)
  await turns(2)
  assert.deepEqual(left, ['newer'])
})

test('no request is sent while writes are slow, however few they are', async () => {
  const { clock, disk, pace } = openPace()
  let count = 0
  disk.oldestPendingMs = 600
  pace.ask(groupId(1), REQUEST, () => count++)
  clock.advance(1_000)
  await turns(2)
  assert.equal(count, 0)
  disk.oldestPendingMs = 0
  clock.advance(10)
  await turns(2)
  assert.equal(count, 1)
})

test('unanswered requests delay others only briefly', async () => {
  const { clock, pace } = openPace()
  let count = 0
  for (let id = 1; id <= 100; id++) pace.ask(groupId(id), REQUEST, () => count++)
  assert.equal(count, CATCH_UP_BYTES_MAX / MIB)
  for (let ms = 0; ms < 2_000; ms += 10) {
    await turns(1)
    clock.advance(10)
  }
  assert.equal(count, 100)
})

test('requests for parts of a checkpoint are never held back', () => {
  const { disk, pace } = openPace()
  const left: string[] = []
  disk.pendingBytes = CATCH_UP_BYTES_MAX
  pace.ask(groupId(1), { ...REQUEST, resetSlot: slot(9), part: 1 }, () => left.push('part'))
  assert.deepEqual(left, ['part'])
})

test('an urgent replica catches up while the disk is busy', async (t) => {
  for (const isUrgent of [false, true]) {
    const { replica, store, sent, settle } = await openReplica({ voterCount: 3, isUrgent })
    const busy = { ...store.usage(), pendingBytes: CATCH_UP_BYTES_MAX }
    t.mock.method(store, 'usage', () => busy)
    replica.onCommitHint(TWO, slot(5))
    await settle()
    assert.equal(
      sent.some(({ message }) => message.kind === 'syncRequest'),
      isUrgent,
    )
  }
})
