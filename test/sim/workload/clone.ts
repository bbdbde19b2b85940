import type { Ports } from '../../../src/api/service/ports.ts'
import type { BrokerId } from '../../../src/base/ids.ts'
import type { ObjectStore } from '../../../src/base/object-store/store.ts'
import type { Topic } from '../../../src/base/topic.ts'
import { Switchboard } from '../../support/memory/sockets.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import type { Random } from '../../support/random.ts'
import { ARCHIVE_UPLOAD_MS } from '../brokers/broker/broker-config.ts'
import type { SimulatedBroker } from '../brokers/broker/broker.ts'
import { rejectionOf } from '../brokers/broker/connection.ts'
import { sleep, type BrokersContext } from '../brokers/context.ts'
import { Network } from '../harness/network.ts'
import { POLL_EVERY_MS } from '../harness/runner.ts'
import type { ArchiveOracle } from './archive-oracle.ts'
import type { SimulatedStore } from './archive-store.ts'

/** What the clone's operator does to each topic. A clone that idles still uploads, and applies the retention. */
const ACTS = {
  idles: async () => {},
  expires: ({ topics }: Ports, { name }: Topic) =>
    topics.alter(name, { partitions: undefined, config: { retentionMs: 1_000 } }, undefined, BY_OPERATOR),
  async trims({ topics, archive }: Ports, topic: Topic) {
    const { archivedBelow } = await archive.files({ topic, partition: 0 }, { from: 0, limit: 1 })
    await topics.trim(topic, 0, archivedBelow)
  },
  deletes: ({ topics }: Ports, { name }: Topic) => topics.delete(name, undefined, BY_OPERATOR),
}
export type CloneAct = keyof typeof ACTS

/** Several grace periods. */
const RUNS_MS = 3_000
const WAIT_MS_MAX = 30_000

const isOfClone = (claim: string): boolean => claim.includes('/clone-')

export function drawCloneAct(random: Random): CloneAct | undefined {
  return random.chance(0.4) ? random.pick(Object.keys(ACTS) as CloneAct[]) : undefined
}

/** A second cluster, started from a snapshot of all disks, that uses the same store (test/workload/README.md#a-clone). */
export class Clone {
  /** Whether the original has noticed it. */
  wasNoticed = false
  readonly #original: BrokersContext
  readonly #store: SimulatedStore
  readonly #oracle: ArchiveOracle
  readonly #random: Random
  readonly #brokers = new Map<BrokerId, SimulatedBroker>()
  readonly #stopped = new Set<BrokerId>()
  /** All claims that the store has ever had. */
  readonly #claims = new Set<string>()
  #isGone = false

  constructor(original: BrokersContext, store: SimulatedStore, oracle: ArchiveOracle, random: Random) {
    this.#original = original
    this.#store = store
    this.#oracle = oracle
    this.#random = random
    store.onCreated = (name) => {
      if (!name.includes('/.synod-claims/')) return
      this.#claims.add(name)
      if (isOfClone(name)) oracle.protectClone(this.#brokers)
    }
  }

  whyNotGone(): string | undefined {
    return this.#isGone ? undefined : 'the clone, or one of its files, is still there'
  }

  /** Never resolves, because the operator stays on call. */
  async run(act: CloneAct): Promise<void> {
    const original = this.#original
    await sleep(original, this.#random.between(500, 4_000))
    this.#takeSnapshot()
    // An original that has not run since the snapshot cannot object. The snapshot may know its next claim, but not the one after that.
    const claimCount = this.#claims.size + 2
    if (await this.#until(() => this.#claims.size >= claimCount)) await this.#work(act)
    this.stop()
    await sleep(original, 1.5 * ARCHIVE_UPLOAD_MS)
    for (const name of this.#oracle.cloneFiles) await this.#store.bucket.remove(name)
    this.#isGone = true
    // A controller that was down finds the clone's last claim much later.
    for (; ; await sleep(original, 500)) await this.#resume()
  }

  stop(): void {
    for (const broker of this.#brokers.values()) {
      this.#stopped.add(broker.id)
      broker.crash()
    }
  }

  /** The clone has a network of its own, and no faults except those of the store. */
  #takeSnapshot(): void {
    const { queue, trace, judge, swarm, mutant, founders, replicasMin, brokers } = this.#original
    trace.fault('a snapshot of all disks is taken')
    const network = new Network(queue, this.#random.fork('network'), swarm)
    network.heal()
    const board = new Switchboard({
      carry: (from, to, arrive) => network.carry(from, to, arrive),
      isCut: () => false,
      windowBytes: swarm.tightLaneBytes,
    })
    const shared = { queue, trace, judge, swarm, mutant, founders, replicasMin }
    const context: BrokersContext = {
      ...shared,
      network,
      board,
      brokers: this.#brokers,
      absent: this.#stopped,
      victims: new Set(),
      isHealed: true,
      failed: (error) => this.#original.failed(error),
    }
    for (const broker of [...brokers.values()].filter(({ incarnation }) => incarnation > 0)) {
      const copy = broker.clone(context, this.#random.fork(`broker ${broker.id}`))
      copy.setClockWrongBy(0)
      copy.openArchive = () => {
        const { store, codec } = this.#store.open(copy)
        const put: ObjectStore['put'] = (name, ...rest) => {
          if (name.endsWith('.parquet')) this.#oracle.cloneFiles.add(name)
          return store.put(name, ...rest)
        }
        return { store: { ...store, put }, codec }
      }
      this.#brokers.set(copy.id, copy)
    }
  }

  async #work(act: CloneAct): Promise<void> {
    const [{ trace }, brokers] = [this.#original, [...this.#brokers.values()]]
    trace.fault('the clone starts')
    for (const broker of brokers) broker.start()
    await this.#until(() => brokers.some(({ isReady }) => isReady))
    const ready = brokers.find(({ isReady }) => isReady)
    trace.fault(`the clone ${ready === undefined ? 'is not ready' : act}`)
    for (const topic of Array.from(ready?.process!.composition.node.metadata.topics() ?? []))
      if (topic.config.archive)
        await ready!.ask<unknown>((ports) => ACTS[act](ports, topic)).catch(rejectionOf)
    await this.#until(() => [...this.#claims].some(isOfClone))
    await sleep(this.#original, RUNS_MS)
    trace.fault('the clone stops')
  }

  async #resume(): Promise<void> {
    const aware = [...this.#original.brokers.values()].filter(
      ({ isReady, process }) => isReady && process!.composition.node.metadata.archive.claims.hasRival,
    )
    if (aware.length === 0) return
    this.wasNoticed = true
    await this.#random
      .pick(aware)
      .ask(({ archive }) => archive.setDeletionsPaused(false, BY_OPERATOR))
      .catch(rejectionOf)
  }

  async #until(holds: () => boolean): Promise<boolean> {
    for (let waitedMs = 0; !holds() && waitedMs < WAIT_MS_MAX; waitedMs += POLL_EVERY_MS)
      await sleep(this.#original, POLL_EVERY_MS)
    return holds()
  }
}
