import { DEFAULT_DETECTOR_TUNING, Detector } from '../../../src/consensus/detector/detector.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { VirtualCluster } from './virtual-cluster.ts'

/** Whether what `from` sends reaches `to`. */
export type Reach = (from: number, to: number) => boolean

const STEP_MS = 10

/** A virtual cluster with real failure detectors. Heartbeats use the same faulty network as messages. */
export class DetectedCluster {
  /** All groups share the detectors, as on real brokers. `cluster` is the first group. */
  readonly groups: readonly VirtualCluster[]
  readonly cluster: VirtualCluster
  readonly #detectors: Detector[]
  reach: Reach = () => true

  constructor(size: number, random: () => number, groupCount = 1) {
    this.groups = Array.from({ length: groupCount }, () => new VirtualCluster({ size, random }))
    this.cluster = this.groups[0]!
    const ids = this.cluster.replicas.map(({ id }) => brokerId(id))
    this.#detectors = ids.map((self) => {
      const detector = new Detector({ self, bootId: `${self}#1`, tuning: DEFAULT_DETECTOR_TUNING })
      detector.setPeers(ids, this.cluster.nowMs)
      return detector
    })
  }

  #beat(): void {
    const { nowMs } = this.cluster
    for (const [from, sender] of this.#detectors.entries()) {
      for (const [to, receiver] of this.#detectors.entries()) {
        if (from === to) continue
        const heartbeat = sender.heartbeat(brokerId(to + 1), nowMs)
        if (this.reach(from + 1, to + 1)) receiver.onHeartbeat(brokerId(from + 1), heartbeat, nowMs)
      }
    }
    for (const [place, detector] of this.#detectors.entries()) {
      if (detector.tick(nowMs))
        for (const group of this.groups) group.step(place + 1, { kind: 'links', links: detector.view })
    }
  }

  /** Each step fires the due timers, completes all writes, and moves every message one hop. */
  run(ms: number, stepMs = STEP_MS): void {
    for (let passed = 0; passed < ms; passed += stepMs) {
      for (const group of this.groups) group.pass(stepMs)
      if (this.cluster.nowMs % DEFAULT_DETECTOR_TUNING.heartbeatMs === 0) this.#beat()
      for (const group of this.groups) {
        for (const { id } of group.replicas) group.makeDurable(id)
        for (const letter of group.wire.slice()) {
          if (this.reach(letter.from, letter.to)) group.deliver(letter)
          else group.wire.splice(group.wire.indexOf(letter), 1)
        }
      }
    }
  }
}
