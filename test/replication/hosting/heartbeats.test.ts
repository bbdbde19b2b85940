import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ClusterTime } from '../../../src/consensus/detector/cluster-time.ts'
import { DEFAULT_DETECTOR_TUNING, Detector } from '../../../src/consensus/detector/detector.ts'
import type { Heartbeat } from '../../../src/consensus/detector/heartbeat.ts'
import { StorageLossDetector } from '../../../src/consensus/detector/storage-loss-detector.ts'
import type { LinkView } from '../../../src/consensus/paxos/link-view.ts'
import { changedBrokers, Heartbeats } from '../../../src/replication/hosting/heartbeats.ts'
import type { AnyReplica } from '../../../src/replication/hosting/group-kind.ts'
import { Registry } from '../../../src/replication/hosting/registry.ts'
import type { StoreStatus } from '../../../src/consensus/paxos/may-vote.ts'
import { brokerId, groupId, storeId, type BrokerId } from '../../../src/base/ids.ts'
import { sampleReport } from '../../consensus/paxos/sample-messages.ts'
import { turns, VirtualClock } from '../../support/virtual-clock.ts'

const [ONE, TWO, THREE] = [brokerId(1), brokerId(2), brokerId(3)]
const WALL_START_MS = 1_767_225_600_000
const OWN = storeId('1'.repeat(32))

function open() {
  const clock = new VirtualClock()
  const sent: { readonly to: BrokerId; readonly heartbeat: Heartbeat }[] = []
  const views: LinkView[] = []
  const usage = { oldestPendingMs: 0 }
  const lossDetector = new StorageLossDetector({ storeId: OWN, bootId: 'boot' })
  lossDetector.began([{ bootId: 'boot', recovered: 40 }], [])
  const forgotten: string[] = []
  const registry = new Registry()
  const heartbeats = new Heartbeats({
    self: ONE,
    lossDetector,
    detector: new Detector({ self: ONE, bootId: 'boot', tuning: DEFAULT_DETECTOR_TUNING }),
    time: new ClusterTime({ nowMs: () => clock.nowMs(), wallMs: () => WALL_START_MS + clock.nowMs() }),
    registry,
    clock,
    heartbeatMs: 100,
    store: { usage: () => ({ ...usage }) as never, durableLsn: 42 },
    send: (to, heartbeat) => void sent.push({ to, heartbeat }),
  })
  heartbeats.events.on('change', (view) => views.push(view))
  heartbeats.events.on('fenced', () => forgotten.push(`after ${lossDetector.lost}`))
  heartbeats.setPeers([TWO, THREE])
  return { clock, sent, views, usage, heartbeats, registry, lossDetector, forgotten }
}

function from(peer: string, sequence: number, more: Partial<Heartbeat> = {}): Heartbeat {
  const nothing = {
    acknowledged: 0,
    wallMs: WALL_START_MS,
    heard: [],
    stalled: false,
    draining: false,
    full: false,
    store: sampleReport(),
  }
  return { bootId: peer, sequence, ...nothing, ...more }
}

test('each peer gets one heartbeat per interval, with the durable journal position', () => {
  const { clock, sent, heartbeats } = open()
  heartbeats.start()
  clock.advance(200)
  assert.deepEqual(
    sent.map(({ to }) => to),
    [TWO, THREE, TWO, THREE, TWO, THREE],
  )
  assert.deepEqual(
    sent.filter(({ to }) => to === TWO).map(({ heartbeat }) => heartbeat.sequence),
    [1, 2, 3],
  )
  assert.equal(sent[0]!.heartbeat.store.durableLsn, 42)
  heartbeats.stop()
  assert.equal(clock.timerCount, 0)
})

test('a peer is alive from its first heartbeat until its silence or its refusal is noticed', () => {
  const { clock, views, heartbeats } = open()
  heartbeats.start()
  assert.equal(heartbeats.isAlive(TWO), false)
  heartbeats.received(TWO, from('two', 1))
  heartbeats.received(THREE, from('three', 1))
  assert.deepEqual([heartbeats.isAlive(TWO), heartbeats.isAlive(THREE)], [true, true])
  clock.advance(900)
  heartbeats.heard(TWO)
  clock.advance(300)
  assert.deepEqual([heartbeats.isAlive(TWO), heartbeats.isAlive(THREE)], [true, false])
  heartbeats.refused(TWO)
  assert.equal(heartbeats.isAlive(TWO), false)
  const before = views.length
  clock.advance(100)
  assert.equal(views.length, before)
})

test('after a local pause, buffered heartbeats are read before a peer is suspected', async () => {
  const { clock, views, heartbeats } = open()
  heartbeats.start()
  for (const peer of [TWO, THREE]) heartbeats.received(peer, from(String(peer), 1))
  const before = views.length
  clock.standStill(1_500)
  clock.advance(0)
  await turns(1)
  // The first one is heard while the other's heartbeat still waits to be read.
  heartbeats.received(TWO, from('2', 2))
  assert.deepEqual([heartbeats.isAlive(TWO), heartbeats.isAlive(THREE)], [true, true])
  await turns(2)
  assert.deepEqual([heartbeats.isAlive(TWO), heartbeats.isAlive(THREE)], [true, false])
  assert.equal(views.length, before + 1)
  heartbeats.stop()
})

test('a stalled disk and a shutdown are announced to all peers', () => {
  const { clock, sent, usage, heartbeats } = open()
  heartbeats.start()
  usage.oldestPendingMs = 5_000
  clock.advance(100)
  assert.equal(sent.at(-1)!.heartbeat.stalled, true)
  assert.equal(heartbeats.view!.selfStalled, true)
  usage.oldestPendingMs = 0
  heartbeats.drain()
  assert.deepEqual([sent.at(-1)!.heartbeat.draining, sent.at(-1)!.heartbeat.stalled], [true, false])
})

test('a local pause does not count as a disk stall', () => {
  const { clock, sent, usage, heartbeats } = open()
  heartbeats.start()
  clock.advance(300)
  usage.oldestPendingMs = 3_000
  clock.standStill(3_000)
  clock.advance(0)
  assert.equal(sent.at(-1)!.heartbeat.stalled, false)
  assert.equal(heartbeats.view!.selfStalled, false)
  usage.oldestPendingMs = 6_000
  clock.advance(3_000)
  assert.equal(sent.at(-1)!.heartbeat.stalled, true)
  heartbeats.stop()
})

test('a stalled disk is detected despite repeated local pauses', async () => {
  const { clock, usage, heartbeats } = open()
  heartbeats.start()
  clock.advance(300)
  for (let round = 0; round < 20; round++) {
    usage.oldestPendingMs += 500
    clock.standStill(500)
    clock.advance(0)
    await turns(2)
  }
  assert.equal(heartbeats.view!.selfStalled, true)
  heartbeats.stop()
})

test('only changed peers are reported, and a change of this broker affects all groups', () => {
  const peer = {
    alive: true,
    bootId: 'a',
    stalled: false,
    draining: false,
    full: false,
    links: new Set([ONE, TWO]),
  }
  const view = (peers: LinkView['peers'], more = {}): LinkView => ({
    selfStalled: false,
    selfDraining: false,
    selfFull: false,
    peers,
    ...more,
  })
  const before = view(
    new Map([
      [TWO, peer],
      [THREE, peer],
    ]),
  )
  assert.equal(changedBrokers(undefined, before), 'self')
  assert.equal(changedBrokers(before, view(before.peers, { selfStalled: true })), 'self')
  for (const change of [
    { alive: false },
    { bootId: 'b' },
    { stalled: true },
    { draining: true },
    { links: new Set([ONE]) },
  ]) {
    const now = view(
      new Map([
        [TWO, peer],
        [THREE, { ...peer, ...change }],
      ]),
    )
    assert.deepEqual(changedBrokers(before, now), new Set([THREE]))
  }
  assert.deepEqual(changedBrokers(before, view(new Map([[TWO, peer]]))), new Set([THREE]))
})

test('a restarted peer gets an immediate heartbeat, and groups are notified of store confirmations', () => {
  const { sent, heartbeats, registry, lossDetector, forgotten } = open()
  const storeStatuses: StoreStatus[] = []
  const replica = {
    group: groupId(1),
    paxos: { concerns: () => true },
    links: () => {},
    onStoreStatus: (storeStatus: StoreStatus) => void storeStatuses.push(storeStatus),
  }
  registry.addReplica(replica as unknown as AnyReplica)
  heartbeats.received(TWO, from('two', 1))
  assert.equal(sent.length, 0, 'No heartbeat is sent before the startup is durable.')
  heartbeats.start()
  assert.equal(storeStatuses.length, 1)
  sent.length = 0
  heartbeats.received(THREE, from('three', 1))
  assert.deepEqual(
    sent.map(({ to, heartbeat }) => [to, heartbeat.store.view]),
    [[THREE, { bootId: 'three', lost: 0 }]],
  )
  heartbeats.received(THREE, from('three', 2))
  assert.equal(sent.length, 1, 'Once a start.')
  const answer = (lost: number) => ({ store: sampleReport({ view: { bootId: 'boot', lost } }) })
  heartbeats.received(TWO, from('two', 2, answer(0)))
  assert.deepEqual([...storeStatuses.at(-1)!.answers], [sampleReport().storeId])
  heartbeats.received(THREE, from('three', 3, answer(41)))
  assert.deepEqual(forgotten, ['after 41'])
  assert.equal(storeStatuses.at(-1)!.isFenced, true)
  assert.equal(lossDetector.report(TWO, 42)?.isFenced, true)
  heartbeats.stop()
})

test('a store that detects its own lost writes announces that immediately', () => {
  const { sent, heartbeats, forgotten } = open()
  heartbeats.exclude()
  assert.deepEqual(
    sent.map(({ to, heartbeat }) => [to, heartbeat.store.isFenced]),
    [
      [TWO, true],
      [THREE, true],
    ],
  )
  assert.equal(forgotten.length, 1)
})
