import { StoreError, type ObjectStore } from '../../../src/base/object-store/store.ts'
import type { BlockCodec } from '../../../src/services/log/blocks/block.ts'
import { PARQUET } from '../../../src/services/log/blocks/parquet.ts'
import { MemoryObjectStore } from '../../support/memory/object-store.ts'
import type { Random } from '../../support/random.ts'
import type { SimulatedBroker } from '../brokers/broker/broker.ts'
import { ARCHIVE_UPLOAD_MS } from '../brokers/broker/broker-config.ts'
import type { BrokersContext } from '../brokers/context.ts'
import { repeat } from '../harness/context.ts'

/** How long after its time limit a request can still take effect. The brokers assume half of `ARCHIVE_UPLOAD_MS`. */
const OVERTIME_MS = 0.4 * ARCHIVE_UPLOAD_MS
/** Longer than a read waits for the store. */
const SLOW_MS_MAX = 4_000
const OUTAGE_MS_MAX = 2_500

/** A rate is a probability for each request during the fault phase. */
export interface StoreFaults {
  readonly meanMs: number
  /** The request or its response takes seconds. */
  readonly slowRate: number
  /** The request fails, before or after it has taken effect. */
  readonly failRate: number
  /** An upload fails, and creates its file later. */
  readonly lateRate: number
  /** A download has a wrong bit. */
  readonly flipRate: number
  /** The codec's thread takes seconds for a footer. Often another broker leads meanwhile. */
  readonly slowCodecRate: number
  readonly outageEveryMs: number
}

export function drawStoreFaults(random: Random): StoreFaults {
  return {
    meanMs: random.pick([1, 30]),
    slowRate: random.pick([0, 0.03]),
    failRate: random.pick([0, 0.05]),
    lateRate: random.pick([0, 0.2]),
    flipRate: random.pick([0, 0, 0.1]),
    slowCodecRate: random.pick([0, 0.1]),
    outageEveryMs: random.pick([3_000, Infinity, Infinity]),
  }
}

/** The bucket that all brokers share. A request goes on when its broker is paused or dead, but the response waits or is dropped. */
export class SimulatedStore {
  readonly bucket = new MemoryObjectStore()
  /** The uploads that have yet to create their files. */
  pendingCount = 0
  /** Called just before a broker's request. */
  onRequest = (): void => {}
  onCreated = (_name: string): void => {}
  readonly #context: BrokersContext
  readonly #faults: StoreFaults
  readonly #random: Random
  readonly #flipped = new Set<string>()
  #downUntilMs = 0

  constructor(context: BrokersContext, faults: StoreFaults, random: Random) {
    this.#context = context
    this.#faults = faults
    this.#random = random
  }

  beginOutages(): void {
    const { queue, trace } = this.#context
    repeat(this.#context, this.#random.fork('outages'), this.#faults.outageEveryMs, () => {
      this.#downUntilMs = queue.nowMs + this.#random.between(0, OUTAGE_MS_MAX)
      trace.fault(`the archive is down until ${this.#downUntilMs.toFixed(0)}`)
    })
  }

  /** Whether the text names a file of which a download had a wrong bit. */
  namesFlipped(text: string): boolean {
    return [...this.#flipped].some((name) => text.includes(name))
  }

  /** The store and the codec of the broker's present process. */
  open(broker: SimulatedBroker): { store: ObjectStore; codec: BlockCodec } {
    const [{ bucket }, { incarnation }] = [this, broker]
    const later = (delayMs: number, run: () => void) =>
      this.#context.queue.after(delayMs, () => broker.machine.inProcess(incarnation, run))
    const request = <Result>(name: string, act: () => Promise<Result>, timeoutMs = Infinity) =>
      new Promise<Result>((resolve, reject) => {
        if (broker.incarnation !== incarnation) return
        const fail = () => reject(new StoreError('temporary', 'The simulated store has failed.'))
        const { arrivesInMs, endsInMs, hasFailed } = this.#drawCourse(name.startsWith('PUT'), timeoutMs)
        let result: Promise<Result> | undefined
        this.onRequest()
        if (arrivesInMs < Infinity)
          this.#arrive(`${name} of broker ${broker.id}`, arrivesInMs, () => (result = act()))
        later(endsInMs, () => (hasFailed ? fail() : resolve(result!)))
      })
    const store: ObjectStore = {
      target: bucket.target,
      put: (name, bytes, timeoutMs) =>
        request(`PUT ${name}`, () => bucket.put(name, bytes).then(() => this.onCreated(name)), timeoutMs),
      get: (name, range, timeoutMs) =>
        request(`GET ${name}`, async () => this.#flip(name, await bucket.get(name, range)), timeoutMs),
      list: (folder) => request(`LIST ${folder}`, () => bucket.list(folder)),
      remove: (name) => request(`DELETE ${name}`, () => bucket.remove(name)),
      keepsVersions: () => bucket.keepsVersions(),
    }
    const encodeFooter: BlockCodec['encodeFooter'] = async (...given) => {
      if (this.#chance(this.#faults.slowCodecRate)) {
        const delayMs = this.#random.between(0, SLOW_MS_MAX)
        if (this.#random.chance(0.7)) this.#lendLeaderships(broker, 0.95 * delayMs)
        await new Promise<void>((resolve) => later(delayMs, resolve))
      }
      return PARQUET.encodeFooter(...given)
    }
    return { store, codec: { ...PARQUET, encodeFooter } }
  }

  /** Another broker leads this one's archived partitions for a while, and then hands them back. */
  #lendLeaderships(lender: SimulatedBroker, forMs: number): void {
    const { brokers, queue } = this.#context
    const other = this.#random.pick(
      [...brokers.values()].filter((each) => each !== lender || brokers.size === 1),
    )
    const transfer = (from: SimulatedBroker, to: SimulatedBroker) => {
      const node = this.#context.isHealed ? undefined : from.process?.composition.node
      for (const replica of node?.registry.led() ?? [])
        if (node!.metadata.partition(replica.group)?.topic.config.archive === true)
          replica.transfer(to.id).catch(() => {})
    }
    transfer(lender, other)
    queue.after(forMs, () => transfer(other, lender))
  }

  #arrive(request: string, delayMs: number, act: () => unknown): void {
    const { queue, trace } = this.#context
    const count = Number(request.startsWith('PUT'))
    this.pendingCount += count
    queue.after(delayMs, () => {
      this.pendingCount -= count
      trace.fault(`the archive gets ${request}`)
      act()
    })
  }

  /** When a request takes effect, if ever, and when its caller learns the outcome. */
  #drawCourse(isUpload: boolean, timeoutMs: number) {
    const [random, { meanMs, slowRate, failRate, lateRate }] = [this.#random, this.#faults]
    const leg = () =>
      0.01 + (this.#chance(slowRate) ? random.between(0, SLOW_MS_MAX) : random.exponential(meanMs))
    const latestMs = Math.min(timeoutMs, ARCHIVE_UPLOAD_MS) + OVERTIME_MS
    const [thereMs, backMs] = [leg(), leg()]
    const endsInMs = Math.min(timeoutMs, thereMs + backMs)
    if (this.#chance(1) && this.#context.queue.nowMs < this.#downUntilMs)
      return { arrivesInMs: Infinity, endsInMs, hasFailed: true }
    if (isUpload && this.#chance(lateRate))
      return { arrivesInMs: random.between(0, latestMs), endsInMs, hasFailed: true }
    const isFailing = this.#chance(failRate)
    const isLost = (isFailing && random.chance(0.5)) || thereMs > timeoutMs + OVERTIME_MS
    return {
      arrivesInMs: isLost ? Infinity : thereMs,
      endsInMs,
      hasFailed: isFailing || endsInMs === timeoutMs,
    }
  }

  #flip(name: string, bytes: Buffer | undefined): Buffer | undefined {
    if (!name.endsWith('.parquet') || !bytes?.length || !this.#chance(this.#faults.flipRate)) return bytes
    bytes[this.#random.integer(bytes.length)]! ^= 1 << this.#random.integer(8)
    this.#flipped.add(name.split('/').at(-1)!)
    return bytes
  }

  #chance(rate: number): boolean {
    return !this.#context.isHealed && this.#random.chance(rate)
  }
}
