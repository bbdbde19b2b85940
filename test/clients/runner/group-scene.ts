import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { createSynodClient, type SynodClient } from '../../../clients/typescript/src/client.ts'
import type { GroupConfig, GroupMode } from '../../../src/types/group-settings.ts'
import type { GroupStatus } from '../../../src/types/group-status.ts'
import { within } from '../../support/eventually.ts'
import { call, json } from '../../system/api.ts'
import { GroupWorker, PATIENCE_MS } from './group-worker.ts'

/** Longer than the runner waits, so that an expired lease cannot hide a missing ack or release. */
const LONG_LEASE_MS = 120_000

/** A topic with one group and its workers. */
export class GroupScene {
  readonly mode: GroupMode
  readonly workers: GroupWorker[] = []
  /** Records that started while another handler had the same record or ordered partition. */
  readonly overlaps: string[] = []
  readonly #program: string
  readonly #urls: readonly string[]
  readonly #topic: string
  readonly #client: SynodClient

  constructor(program: string, urls: readonly string[], name: string, mode: GroupMode) {
    this.mode = mode
    this.#program = program
    this.#urls = urls
    this.#topic = `${name}-${mode}`
    this.#client = createSynodClient(urls)
  }

  /** Creates the topic with `each` records per partition, and the group. Returns the ids of the records. */
  async create(partitions: number, each: number, config: Partial<GroupConfig> = {}): Promise<string[]> {
    await this.#client.createTopic(this.#topic, { partitions })
    const records = Array.from({ length: partitions * each }, (_, index) => ({ partition: index % partitions, value: index }))
    const receipts = await this.#client.produce(this.#topic, records)
    await this.call('PUT', '', { mode: this.mode, config: { leaseMs: LONG_LEASE_MS, retryMs: 0, ...config } })
    return receipts.map(({ partition, offset }) => `${partition}@${offset}`).toSorted()
  }

  start(style: 'work' | 'loop' | 'manual', member?: string): GroupWorker {
    const args = [this.#program, 'worker', this.#urls.join(','), this.#topic, this.mode, style]
    const unitOf = (id: string) => (this.mode === 'queue' ? id : id.split('@')[0])
    const worker = new GroupWorker(member === undefined ? args : [...args, member], (id) => {
      if (this.workers.some(({ running }) => [...running].some((other) => unitOf(other) === unitOf(id)))) this.overlaps.push(id)
    })
    this.workers.push(worker)
    return worker
  }

  /** Calls the group's API at the last broker, which no case kills. */
  call(method: string, path: string, body?: object): Promise<Record<string, unknown>> {
    return within(PATIENCE_MS, async () => {
      const init = body === undefined ? { method } : json(method, body)
      const answer = await call(this.#urls.at(-1)!, `/v1/topics/${this.#topic}/groups/g${path}`, init)
      assert.ok(answer.status < 300, JSON.stringify(answer.body))
      return answer.body
    })
  }

  async status(): Promise<GroupStatus> {
    return (await this.call('GET', '')) as unknown as GroupStatus
  }

  until(isReached: (status: GroupStatus) => boolean): Promise<void> {
    return within(PATIENCE_MS, async () => {
      await delay(25)
      const status = await this.status()
      assert.ok(isReached(status), `The group did not reach ${String(isReached)}: ${JSON.stringify(status)}`)
    })
  }

  /** Waits until all records are acknowledged, and checks that each was handled once, on its first attempt. */
  async handledOnce(ids: readonly string[]): Promise<void> {
    await this.until(({ lag }) => lag === 0)
    assert.deepEqual(this.workers.flatMap(({ started }) => started).toSorted(), ids.map((id) => `${id} 1`).toSorted())
    assert.deepEqual({ overlaps: this.overlaps, lost: this.workers.flatMap(({ lost }) => lost) }, { overlaps: [], lost: [] })
  }

  createOutput(): Promise<void> {
    return this.#client.createTopic(`${this.#topic}-out`, { partitions: 1 })
  }

  /** The keys of the stored outputs. */
  async outputs(): Promise<string[]> {
    const page = await this.#client.get(`/v1/topics/${this.#topic}-out/records?consistency=linearizable`)
    return (page as { records: { key: string }[] }).records.map(({ key }) => key).toSorted()
  }
}
