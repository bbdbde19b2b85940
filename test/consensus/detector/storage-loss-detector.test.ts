import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Heartbeat, SeenStore, StoreStart } from '../../../src/consensus/detector/heartbeat.ts'
import { FENCED } from '../../../src/consensus/detector/seen-stores.ts'
import { hasShrunk, STARTS_MAX, withStart } from '../../../src/consensus/detector/starts.ts'
import { StorageLossDetector } from '../../../src/consensus/detector/storage-loss-detector.ts'
import { brokerId, storeId, type BrokerId, type StoreId } from '../../../src/base/ids.ts'
import { sampleHeartbeat } from '../paxos/sample-messages.ts'

/** One run of a broker process. */
class Process {
  readonly id: BrokerId
  readonly storeId: StoreId
  readonly bootId: string
  readonly lossDetector: StorageLossDetector
  readonly starts: readonly StoreStart[]
  durableLsn: number

  constructor(
    id: number,
    boot: string,
    options: {
      readonly recovered: number
      /** The previous process on the same disk. If omitted, the saved starts are lost. */
      readonly after?: Process
      readonly remembered?: readonly SeenStore[]
      readonly store?: string
    },
  ) {
    this.id = brokerId(id)
    this.storeId = storeId((options.store ?? String(id)).repeat(32))
    this.bootId = `${id}${boot}`
    this.lossDetector = new StorageLossDetector({ storeId: this.storeId, bootId: this.bootId })
    const { after, recovered } = options
    const noted = { storeId: this.storeId, starts: after?.starts ?? [] }
    this.starts = withStart(noted, this.storeId, { bootId: this.bootId, recovered }).starts
    this.lossDetector.began(this.starts, options.remembered ?? [])
    this.durableLsn = options.recovered
  }

  heartbeat(to: Process): Heartbeat {
    const report = this.lossDetector.report(to.id, this.durableLsn)
    assert.ok(report)
    return { ...sampleHeartbeat(1), bootId: this.bootId, store: report }
  }

  tell(to: Process): boolean {
    return to.lossDetector.onHeartbeat(this.id, this.heartbeat(to))
  }

  /** Exchanges heartbeats until each has the other's response. */
  meet(other: Process): void {
    this.tell(other)
    other.tell(this)
    this.tell(other)
  }

  get answers(): readonly StoreId[] {
    return [...this.lossDetector.storeStatus.answers]
  }

  get isFenced(): boolean {
    return this.lossDetector.storeStatus.isFenced
  }
}

test('a peer confirms a start that recovered everything the peer had seen', () => {
  const [one, two] = [new Process(1, 'a', { recovered: 7 }), new Process(2, 'a', { recovered: 3 })]
  one.tell(two)
  assert.deepEqual(one.answers, [])
  assert.equal(two.tell(one), true)
  assert.deepEqual(one.answers, [two.storeId])
  assert.equal(two.tell(one), false, 'Once is enough.')
})

test('the writes of a start are checked against later starts, never against itself', () => {
  const [one, two] = [new Process(1, 'a', { recovered: 7 }), new Process(2, 'a', { recovered: 3 })]
  one.durableLsn = 100
  one.meet(two)
  one.meet(two)
  assert.equal(one.isFenced, false)
  const next = new Process(1, 'b', { recovered: 100 })
  next.meet(two)
  assert.deepEqual([next.isFenced, next.answers], [false, [two.storeId]])
})

test('a store that recovers less than a peer saw is fenced, and its peers remember that', () => {
  const [one, two] = [new Process(1, 'a', { recovered: 7 }), new Process(2, 'a', { recovered: 3 })]
  one.durableLsn = 100
  one.meet(two)
  const old = new Process(1, 'b', { recovered: 99 })
  old.tell(two)
  assert.equal(two.tell(old), true)
  assert.deepEqual([old.isFenced, old.lossDetector.lost, old.answers], [true, 100, []])
  old.tell(two)
  assert.equal(two.lossDetector.peer(old.id)?.isFenced, true)
  // The journal has grown past the sighting, but a peer that knows of the fence still reports a loss.
  const grown = new Process(1, 'c', { recovered: 1_000 })
  grown.meet(two)
  assert.deepEqual([grown.isFenced, grown.lossDetector.lost], [true, FENCED])
})

test('gossiped sightings outlive the broker that made them', () => {
  const leader = new Process(1, 'a', { recovered: 0 })
  const [two, three] = [new Process(2, 'a', { recovered: 50 }), new Process(3, 'a', { recovered: 0 })]
  two.durableLsn = 60
  two.tell(leader)
  leader.tell(three)
  const old = new Process(2, 'b', { recovered: 55 })
  old.meet(three)
  assert.equal(old.lossDetector.lost, 60)
})

test('a peer that connects later still reports the loss', () => {
  const [one, two, three] = [1, 2, 3].map((id) => new Process(id, 'a', { recovered: 0 })) as [
    Process,
    Process,
    Process,
  ]
  one.durableLsn = 10
  one.meet(three)
  const old = new Process(1, 'b', { recovered: 5 })
  old.meet(two)
  assert.equal(old.isFenced, false)
  old.meet(three)
  assert.equal(old.isFenced, true)
})

test('a restarted peer uses its saved sightings', () => {
  const [one, two] = [new Process(1, 'a', { recovered: 0 }), new Process(2, 'a', { recovered: 0 })]
  one.durableLsn = 10
  one.meet(two)
  const remembered = two.lossDetector.takeNews()
  assert.ok(remembered)
  const old = new Process(1, 'b', { recovered: 9 })
  old.meet(new Process(2, 'b', { recovered: 0, remembered }))
  assert.equal(old.lossDetector.lost, 10)
})

test('a fenced broker can report a loss but cannot confirm a store', () => {
  const [one, two] = [new Process(1, 'a', { recovered: 20 }), new Process(2, 'a', { recovered: 0 })]
  assert.equal(two.lossDetector.exclude(), true)
  assert.equal(two.lossDetector.exclude(), false)
  one.meet(two)
  assert.deepEqual([one.answers, one.isFenced], [[], false])
  const old = new Process(1, 'b', { recovered: 19 })
  old.meet(two)
  assert.equal(old.isFenced, true)
})

test('a response to an earlier start is ignored', () => {
  const [one, two] = [new Process(1, 'a', { recovered: 5 }), new Process(2, 'a', { recovered: 0 })]
  one.tell(two)
  const late = two.heartbeat(one)
  const next = new Process(1, 'b', { recovered: 5 })
  assert.equal(next.lossDetector.onHeartbeat(two.id, late), false)
  assert.deepEqual(next.answers, [])
})

test('a delayed heartbeat from an earlier start fences no store', () => {
  const [one, two] = [new Process(1, 'a', { recovered: 5 }), new Process(2, 'a', { recovered: 0 })]
  const late = one.heartbeat(two)
  const next = new Process(1, 'b', { recovered: 50 })
  next.meet(two)
  two.lossDetector.onHeartbeat(one.id, late)
  next.meet(two)
  const third = new Process(1, 'c', { recovered: 50 })
  third.meet(two)
  assert.deepEqual([next.isFenced, third.isFenced], [false, false])
})

test('later writes and restarts do not hide a loss from a peer that was down', () => {
  const [one, two] = [new Process(1, 'a', { recovered: 0 }), new Process(2, 'a', { recovered: 0 })]
  one.durableLsn = 2
  one.meet(two)
  // LSN 2 is lost. A start that no peer hears of reuses that LSN and writes more.
  const second = new Process(1, 'b', { recovered: 1, after: one })
  const third = new Process(1, 'c', { recovered: 9, after: second })
  third.meet(two)
  assert.deepEqual([third.isFenced, third.lossDetector.lost, third.answers], [true, 2, []])
})

test('detects the loss of a whole start and its writes', () => {
  const first = new Process(1, 'a', { recovered: 0 })
  const lost = new Process(1, 'b', { recovered: 5, after: first })
  const two = new Process(2, 'a', { recovered: 0 })
  lost.durableLsn = 8
  lost.meet(two)
  const second = new Process(1, 'c', { recovered: 4, after: first })
  const third = new Process(1, 'd', { recovered: 20, after: second })
  third.meet(two)
  assert.deepEqual([third.isFenced, third.lossDetector.lost], [true, 8])
})

test('a sighting older than all listed starts causes no false alarm', () => {
  const two = new Process(2, 'a', { recovered: 0 })
  let last = new Process(1, '0', { recovered: 0 })
  for (let number = 1; number <= 2 * STARTS_MAX; number++) {
    last.durableLsn += 3
    if (number % 5 === 1) last.meet(two)
    last = new Process(1, `${number}`, { recovered: last.durableLsn, after: last })
  }
  last.meet(two)
  assert.equal(last.starts.length, STARTS_MAX)
  assert.deepEqual([last.isFenced, last.answers], [false, [two.storeId]])
})

test('a store detects its own loss when it recovers less than an earlier start', () => {
  const first = new Process(1, 'a', { recovered: 5 })
  const second = new Process(1, 'b', { recovered: 5, after: first })
  const third = new Process(1, 'c', { recovered: 4, after: second })
  assert.deepEqual(
    [first, second, third].map(({ starts }) => hasShrunk(starts)),
    [false, false, true],
  )
})

test('saved starts are ignored if they are malformed or from another store', () => {
  const one = new Process(1, 'a', { recovered: 7 })
  const start = { bootId: '1b', recovered: 9 }
  const alone = { storeId: one.storeId, starts: [start] }
  for (const noted of [
    undefined,
    'nonsense',
    { storeId: one.storeId, starts: [{ bootId: 1 }] },
    { storeId: 'f'.repeat(32), starts: one.starts },
  ])
    assert.deepEqual(withStart(noted, one.storeId, start), alone)
})

test('before recovery, no report is sent and no response counts', () => {
  const unread = new StorageLossDetector({ storeId: storeId('1'.repeat(32)), bootId: 'a' })
  assert.equal(unread.report(brokerId(2), 0), undefined)
  const two = new Process(2, 'a', { recovered: 0 })
  const heartbeat = two.heartbeat(new Process(1, 'a', { recovered: 0 }))
  const answer = { ...heartbeat, store: { ...heartbeat.store, view: { bootId: 'a', lost: 9 } } }
  assert.equal(unread.onHeartbeat(two.id, answer), false)
  assert.equal(unread.storeStatus.isFenced, false)
})
