import { DEFAULT_DETECTOR_TUNING, Detector } from '../../../src/consensus/detector/detector.ts'
import type { Effect } from '../../../src/consensus/paxos/effects.ts'
import { DEFAULT_TUNING } from '../../../src/consensus/paxos/options.ts'
import { Paxos } from '../../../src/consensus/paxos/paxos.ts'
import { Rules } from '../../../src/consensus/paxos/rules.ts'
import { initialState, type Entry, type StateRecord } from '../../../src/consensus/paxos/state.ts'
import { brokerId, slot, storeId, type ReplicaId } from '../../../src/base/ids.ts'
import type { Situation } from './actions.ts'

export type Persist = Extract<Effect, { kind: 'persist' }>

/** The deliberately wrong quorum rule of lesson 8: with an even number of voters, exactly half of them are enough. */
class HalfQuorumRules extends Rules {
  override quorum(voterCount: number): number {
    return Math.floor((voterCount + 1) / 2)
  }
}

class HalfQuorumPaxos extends Paxos {
  protected override rules(): Rules {
    return new HalfQuorumRules()
  }
}

export const RULES = { majority: new Rules(), half: new HalfQuorumRules() }

/** FNV-1a. Browsers have no crc32, and the core only needs all replicas to use the same function. */
export function checksum(data: Uint8Array, seed: number): number {
  return data.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), seed ^ 0x811c9dc5) >>> 0
}

export function replicaOf(id: number): ReplicaId {
  return { broker: brokerId(id), store: storeId(String(id).repeat(32)) }
}

/** The in-memory state of a simulated broker, which is lost when it is killed. */
export interface Process {
  readonly paxos: Paxos
  readonly detector: Detector
  /** The id of the latest durable write. */
  durable: number
  /** Messages that must not leave before a write is durable. */
  waiting: Extract<Effect, { kind: 'send' | 'serve' }>[]
  /** When the disk will have finished the writes that it was given. */
  diskFreeAtMs: number
  /** The failure detector hears too few brokers for a quorum. */
  isOutnumbered: boolean
}

/** A simulated broker: a disk, and a process while it runs. */
export class Broker {
  readonly id: number
  process: Process | undefined
  isSlow = false
  /** The core found its state inconsistent and stopped. Only a wrong rule can cause that. */
  hasHalted = false
  state: StateRecord
  /** The entries on disk. The array is replaced on each change, so snapshots can share it. */
  log: readonly Entry[] = []
  /** The entries that this broker has applied. Like a real broker's index, they survive a restart. */
  chosen: readonly Entry[] = []
  #known = slot(0)
  #boots = 0

  constructor(id: number, voters: readonly number[]) {
    this.id = id
    this.state = initialState({ number: 1, voters: voters.map(replicaOf), learners: [], fromSlot: slot(0) })
  }

  start(quorum: Situation['quorum'], nowMs: number): void {
    const self = replicaOf(this.id)
    const bootNumber = ++this.#boots
    // A follower can apply an entry before its own copy is durable. A restart forgets such entries.
    const lost = this.chosen.findIndex((entry, index) => entry.chain !== this.log[index]?.chain)
    if (lost >= 0) this.chosen = this.chosen.slice(0, lost)
    const commit = slot(this.chosen.length)
    const paxos = new (quorum === 'half' ? HalfQuorumPaxos : Paxos)(
      { self, tuning: DEFAULT_TUNING, checksum, bootNumber },
      {
        state: this.state,
        commit,
        chainAtCommit: this.chosen.at(-1)?.chain ?? 0,
        known: this.#known,
        tail: this.log.slice(commit),
      },
    )
    const detector = new Detector({
      self: self.broker,
      bootId: String(bootNumber),
      tuning: DEFAULT_DETECTOR_TUNING,
    })
    detector.setPeers(
      this.state.configuration.voters.map((voter) => voter.broker),
      nowMs,
    )
    this.process = { paxos, detector, durable: 0, waiting: [], diskFreeAtMs: -Infinity, isOutnumbered: false }
    this.hasHalted = false
  }

  /** Returns the entries that the write has erased. */
  write({ writes, known }: Persist): Entry[] {
    const before = this.log
    for (const write of writes) {
      if (write.kind === 'state') {
        this.state = write.state
        this.log = this.log.slice(0, write.state.lastSlot)
      } else if (write.kind === 'entry') {
        this.state = { ...this.state, lastSlot: write.entry.slot }
        this.log = [...this.log.slice(0, write.entry.slot - 1), write.entry]
      }
    }
    this.#known = known
    return before.filter((entry, index) => entry.chain !== this.log[index]?.chain)
  }
}
