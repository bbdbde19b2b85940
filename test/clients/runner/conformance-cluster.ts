import { ChaosCluster } from '../../stress/chaos/chaos-cluster.ts'
import { within } from '../../support/eventually.ts'
import { call, json, topicOf } from '../../system/api.ts'
import type { Deeds } from './deeds.ts'

const READY_MS = 60_000
/** A produce that waits for a leader is answered well within this. */
const PROBE_MS = 10_000
/** An expected offset beyond every log, so that the probe never stores anything. */
const NO_OFFSET = String(Number.MAX_SAFE_INTEGER)

/** Three broker processes on free ports. */
export class ConformanceCluster implements Deeds {
  readonly #cluster: ChaosCluster

  static async start(
    folder: string,
    flags: Readonly<Record<string, string>> = {},
  ): Promise<ConformanceCluster> {
    const cluster = new ConformanceCluster(
      await ChaosCluster.start({ folder, brokers: 3, flags, isDirect: true }),
    )
    await cluster.#ready()
    return cluster
  }

  private constructor(cluster: ChaosCluster) {
    this.#cluster = cluster
  }

  get urls(): readonly string[] {
    return this.#cluster.urls
  }

  async killLeader(topic: string, partition: number): Promise<void> {
    const url = this.#runningUrl()
    const leader = await within(READY_MS, async () => {
      const found = (await topicOf(url, topic)).partitions.find(
        (each) => each.partition === partition,
      )?.leader
      if (found === undefined) throw new Error(`Partition ${partition} of ${topic} has no leader.`)
      return Number(found)
    })
    await this.#cluster.end(leader, 'SIGKILL')
  }

  async killFirst(): Promise<void> {
    await this.#cluster.end(this.#cluster.ids[0]!, 'SIGKILL')
  }

  freezeFirst(): void {
    this.#cluster.pause(this.#cluster.ids[0]!)
  }

  /** Freezes all brokers but the first. */
  freezeMajority(): void {
    for (const id of this.#cluster.ids.slice(1)) this.#cluster.pause(id)
  }

  thaw(): void {
    for (const id of this.#cluster.ids) this.#cluster.resume(id)
  }

  async stopMajority(): Promise<void> {
    const [first, ...others] = this.#cluster.ids
    await Promise.all(others.map((id) => this.#cluster.end(id, 'SIGKILL')))
    await this.#knowsThatItIsAlone(this.#cluster.urlOf(first!))
  }

  async startAll(): Promise<void> {
    await Promise.all(this.#cluster.ids.map((id) => this.#cluster.launch(id)))
    await this.#ready()
  }

  stop(): Promise<void> {
    return this.#cluster.stop()
  }

  #runningUrl(): string {
    const id = this.#cluster.ids.find((each) => this.#cluster.isRunning(each))
    if (id === undefined) throw new Error('No broker runs.')
    return this.#cluster.urlOf(id)
  }

  async #ready(): Promise<void> {
    await within(READY_MS, async () => {
      for (const url of this.urls) {
        const { status } = await call(url, '/readyz')
        if (status !== 200) throw new Error(`${url} is not ready: ${status}.`)
      }
    })
  }

  /** A leader that has just lost its followers may still report outcome-unknown. Scripts need a definite rejection. */
  async #knowsThatItIsAlone(url: string): Promise<void> {
    await within(READY_MS, async () => {
      const { body } = await call(url, '/v1/topics')
      const { items } = body as unknown as {
        readonly items: readonly { name: string; partitionCount: number }[]
      }
      // A probe may wait for seconds before it is rejected.
      const probes = items.flatMap(({ name, partitionCount }) =>
        Array.from({ length: partitionCount }, (_, partition) => refused(url, name, partition)),
      )
      await Promise.all(probes)
    })
  }
}

/** The record has a key, because a compacted topic needs one. */
async function refused(url: string, topic: string, partition: number): Promise<void> {
  const { status, body } = await call(url, `/v1/topics/${topic}/batches`, {
    ...json('POST', { records: [{ partition, key: 'k' }] }, { 'expected-offset': NO_OFFSET }),
    signal: AbortSignal.timeout(PROBE_MS),
  })
  if (status !== 503 && body['code'] !== 'topic-read-only' && body['code'] !== 'topic-closed')
    throw new Error(`Partition ${partition} of ${topic} answered ${status}.`)
}
