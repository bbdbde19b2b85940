import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DEFAULT_DETECTOR_TUNING, Detector } from '../../../src/consensus/detector/detector.ts'
import type { Pulse } from '../../../src/consensus/detector/heartbeat.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { seeded } from '../../support/random.ts'
import { VirtualCluster } from './virtual-cluster.ts'

const IDS = [1, 2, 3, 4, 5]
/** The time between two event loop turns on an overloaded CPU. */
const TURN_MS = { least: 500, most: 1_500 }

interface StarvedBroker {
  readonly id: number
  readonly detector: Detector
  /** Received but not read yet. */
  readonly heartbeats: { readonly from: number; readonly pulse: Pulse }[]
  nextTurnMs: number
  isSilent: boolean
}

/** Brokers that are scheduled rarely and independently, and then process their whole backlog. */
class StarvedCluster {
  readonly cluster: VirtualCluster
  readonly #random: () => number
  readonly #brokers = IDS.map((id): StarvedBroker => {
    const detector = new Detector({
      self: brokerId(id),
      bootId: `${id}#1`,
      tuning: DEFAULT_DETECTOR_TUNING,
    })
    detector.setPeers(IDS.map(brokerId), 0)
    return { id, detector, heartbeats: [], nextTurnMs: 0, isSilent: false }
  })

  constructor(seed: number) {
    this.#random = seeded(seed)
    this.cluster = new VirtualCluster({ size: IDS.length, random: this.#random })
  }

  get leader(): number | undefined {
    const leaders = this.#brokers.filter(
      ({ id, isSilent }) => !isSilent && this.cluster.paxos(id).role === 'leader',
    )
    return leaders[0]?.id
  }

  silence(id: number): void {
    for (const broker of this.#brokers) if (broker.id === id) broker.isSilent = true
  }

  /** Returns the virtual milliseconds until there is a leader. */
  untilLed(withinMs: number): number {
    const startMs = this.cluster.nowMs
    while (this.leader === undefined) {
      const [next] = this.#brokers
        .filter(({ isSilent }) => !isSilent)
        .toSorted((a, b) => a.nextTurnMs - b.nextTurnMs)
      this.cluster.nowMs = Math.max(this.cluster.nowMs, next!.nextTurnMs)
      const passedMs = this.cluster.nowMs - startMs
      assert.ok(passedMs <= withinMs, `No leader after ${Math.round(passedMs)} ms.`)
      this.#turn(next!)
    }
    return this.cluster.nowMs - startMs
  }

  #turn(broker: StarvedBroker): void {
    const { cluster } = this
    const { nowMs } = cluster
    const { id, detector } = broker
    cluster.makeDurable(id)
    for (const { from, pulse } of broker.heartbeats.splice(0))
      detector.onHeartbeat(brokerId(from), pulse, nowMs)
    if (detector.tick(nowMs)) cluster.step(id, { kind: 'links', links: detector.view })
    for (const letter of cluster.wire.filter(({ to }) => to === id)) cluster.deliver(letter)
    if ((cluster.paxos(id).deadlineMs ?? Infinity) <= nowMs) cluster.step(id, { kind: 'tick' })
    for (const other of this.#brokers)
      if (other !== broker)
        other.heartbeats.push({ from: id, pulse: detector.heartbeat(brokerId(other.id), nowMs) })
    broker.nextTurnMs = nowMs + TURN_MS.least + this.#random() * (TURN_MS.most - TURN_MS.least)
  }
}

test('brokers that are starved of CPU still elect a leader, and another one when it goes silent', () => {
  for (let seed = 1; seed <= 10; seed++) {
    const starved = new StarvedCluster(seed)
    starved.untilLed(20_000)
    starved.silence(starved.leader!)
    starved.untilLed(20_000)
  }
})
