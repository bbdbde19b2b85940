import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { get, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { mapConcurrently } from '../../src/base/collections.ts'
import { ChaosCluster } from '../../test/stress/chaos/chaos-cluster.ts'
import { within } from '../../test/support/eventually.ts'
import { upTo } from '../../test/support/lists.ts'
import { busiestLeader, call, createTopic, topicOf } from '../../test/system/api.ts'
import { httpLoad } from '../support/http-load.ts'
import { sizedRecords } from '../support/json-records.ts'
import { cpuSeconds } from '../support/processes.ts'

export const RECORD_BYTES = 1024
const PATIENCE_MS = 300_000
const BATCH_RECORDS = 100

interface ArchiveState {
  readonly backlogBytes: number
  readonly localFrom: number
}

/** Three brokers with an archive target. All their topics have one partition, and get order events of 1 KiB. */
export class Brokers {
  readonly cluster: ChaosCluster
  readonly #batch = Buffer.from(
    `{"records":[${sizedRecords(RECORD_BYTES)
      .slice(0, BATCH_RECORDS)
      .map((value) => `{"value":${value}}`)
      .join()}]}`,
  )

  private constructor(cluster: ChaosCluster) {
    this.cluster = cluster
  }

  static async with<Result>(
    root: string,
    memory: string,
    use: (brokers: Brokers) => Promise<Result>,
  ): Promise<Result> {
    const folder = mkdtempSync(join(root, 'cluster-'))
    const flags = { '--archive-target': 's3://bench', '--memory': memory }
    const cluster = await ChaosCluster.start({ folder, brokers: 3, isDirect: true, flags })
    try {
      return await use(new Brokers(cluster))
    } finally {
      await cluster.stop()
      rmSync(folder, { recursive: true })
    }
  }

  get pids(): number[] {
    return this.cluster.ids.map((id) => this.cluster.memoryOf(id)!.pid)
  }

  get cpuSeconds(): number {
    return cpuSeconds(this.pids)
  }

  async create(topic: string, config: object): Promise<void> {
    await createTopic(this.cluster.urlOf(1), topic, { partitions: 1, config })
    await this.#inSync(topic)
  }

  /** Returns how many records were stored. */
  async produce(topic: string, isBatched: boolean, durationMs: number): Promise<number> {
    const url = `${await this.#leaderUrl(topic)}/v1/topics/${topic}`
    const load = isBatched
      ? { url: `${url}/batches`, body: this.#batch, inFlight: 16 }
      : {
          url: `${url}/records`,
          body: sizedRecords(RECORD_BYTES).map((value) => Buffer.from(value)),
          inFlight: 64,
        }
    const { okCount } = await httpLoad({ ...load, contentType: 'application/json', durationMs })
    return okCount * (isBatched ? BATCH_RECORDS : 1)
  }

  async fill(topic: string, bytes: number): Promise<void> {
    const url = await this.#leaderUrl(topic)
    await mapConcurrently(upTo(Math.ceil(bytes / RECORD_BYTES / BATCH_RECORDS)), 16, () =>
      within(PATIENCE_MS, async () => {
        const init = { method: 'POST', body: this.#batch, headers: { 'content-type': 'application/json' } }
        assert.equal((await call(url, `/v1/topics/${topic}/batches`, init)).status, 201)
      }),
    )
  }

  /** Reads a topic from its start at its leader, and returns the number of records. */
  async read(topic: string): Promise<number> {
    const { highWatermark } = (await topicOf(this.cluster.urlOf(1), topic)).partitions[0]!
    const request = get(
      `${await this.#leaderUrl(topic)}/v1/topics/${topic}/stream?from=earliest&until=latest`,
    )
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    let lineCount = 0
    for await (const chunk of response as AsyncIterable<Buffer>)
      for (let at = chunk.indexOf(10); at >= 0; at = chunk.indexOf(10, at + 1)) lineCount++
    assert.ok(lineCount > highWatermark, 'The read has ended early.')
    return lineCount - 1
  }

  /** Waits until the partition's archive, and its end, meet a condition. */
  async until(topic: string, isMet: (archive: ArchiveState, end: number) => boolean): Promise<void> {
    const url = await this.#leaderUrl(topic)
    await within(PATIENCE_MS, async () => {
      const { body } = await call(url, `/v1/topics/${topic}`)
      const [{ archive, highWatermark }] = body['partitions'] as [
        { archive: ArchiveState; highWatermark: number },
      ]
      assert.ok(isMet(archive, highWatermark), JSON.stringify(archive))
    })
  }

  /** Gives a follower an empty disk. Returns the seconds from its start until it votes again. */
  async replaceFollower(topic: string): Promise<number> {
    const { cluster } = this
    const url = await this.#leaderUrl(topic)
    const id = cluster.ids.findLast((each) => cluster.urlOf(each) !== url)!
    const doneCount = async () => {
      const items = (await call(url, '/v1/operations')).body['items'] as { kind: string; state: string }[]
      return items.filter(({ kind, state }) => kind === 'replace-store' && state === 'done').length
    }
    const before = await doneCount()
    await cluster.end(id, 'SIGKILL')
    rmSync(cluster.dataFolderOf(id), { recursive: true })
    const startMs = performance.now()
    await cluster.launch(id)
    await within(PATIENCE_MS, async () => assert.ok((await doneCount()) > before))
    await this.#inSync(topic)
    return (performance.now() - startMs) / 1_000
  }

  #inSync(topic: string): Promise<void> {
    return within(PATIENCE_MS, async () =>
      assert.equal((await topicOf(this.cluster.urlOf(1), topic)).partitions[0]!.inSync?.length, 3),
    )
  }

  async #leaderUrl(topic: string): Promise<string> {
    return this.cluster.urlOf(Number(await busiestLeader(this.cluster.urlOf(1), topic)))
  }
}
