import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { createSynodClient, type RecordInput, type SynodClient } from 'synod-client'
import type { GroupConfig, GroupMode } from '../../../src/services/groups/port/settings.ts'
import type { GroupStatus } from '../../../src/services/groups/port/status.ts'
import { within } from '../../support/eventually.ts'
import { call, json } from '../../system/api.ts'
import { GroupWorker, PATIENCE_MS } from './group-worker.ts'
import { scriptOf, type Language } from './languages.ts'

/** Longer than the runner waits, so that an expired lease cannot hide a missing ack or release. */
const LONG_LEASE_MS = 120_000

/** The shortest lease that a group can have. */
export const SHORT_LEASE_MS = 5_000

const PROBLEM = JSON.stringify({
  code: 'delivery-lost',
  status: 409,
  detail: 'The line has lost the transaction.',
  hint: '',
  retryable: false,
  sideEffects: 'none',
})
const DELIVERY_LOST =
  'HTTP/1.1 409 Conflict\r\nContent-Type: application/problem+json\r\nConnection: close\r\n' +
  `Content-Length: ${PROBLEM.length}\r\n\r\n${PROBLEM}`

export type GroupCase = (scene: GroupScene) => Promise<void>

type Style = 'work' | 'loop' | 'manual' | 'work-batch' | 'loop-batch'

interface WorkerOptions {
  readonly urls?: readonly string[]
  readonly mode?: GroupMode
  readonly member?: string
  readonly from?: string
  readonly concurrency?: number
  readonly blockMs?: number
  readonly stopMs?: number
}

interface Line {
  readonly url: string
  /** How many ack frames the broker has confirmed. */
  ackCount(): number
  /** The path of each HTTP request so far, including WebSocket handshakes. */
  paths(): string[]
  /** The worker gets nothing more on its present connection. */
  holdReplies(): void
  releaseReplies(): void
  /** From now on nothing passes, on old or new connections, and none is closed. */
  vanish(): void
  /** The next transaction gets `delivery-lost` although the worker holds its input: before it reaches the broker, or after its commit. */
  loseTransaction(part: 'request' | 'response'): void
  cut(): void
  repair(): void
}

/** A topic with one group and its workers. */
export class GroupScene {
  readonly mode: GroupMode
  readonly isQueue: boolean
  readonly workers: GroupWorker[] = []
  /** Records that started while another handler had the same record or ordered partition. */
  readonly overlaps: string[] = []
  readonly language: Language
  readonly urls: readonly string[]
  readonly topic: string
  readonly #client: SynodClient
  readonly #servers: Server[] = []

  constructor(language: Language, urls: readonly string[], name: string, mode: GroupMode) {
    this.mode = mode
    this.isQueue = mode === 'queue'
    this.language = language
    this.urls = urls
    this.topic = `${name}-${mode}-${language}`
    this.#client = createSynodClient(urls)
  }

  /** Creates the topic with `each` records per partition, and the group. Returns the ids of the records. */
  async create(partitions: number, each: number, config: Partial<GroupConfig> = {}): Promise<string[]> {
    const ids = await this.createTopic(partitions, each)
    await this.call('PUT', '', { mode: this.mode, config: { leaseMs: LONG_LEASE_MS, retryMs: 0, ...config } })
    return ids
  }

  async createTopic(partitions: number, each: number): Promise<string[]> {
    await this.#client.createTopic(this.topic, { partitions })
    const records = Array.from({ length: partitions * each }, (_, index) => ({
      partition: index % partitions,
      value: index,
    }))
    return each === 0 ? [] : this.produce(records)
  }

  /** Returns the ids of the records. */
  async produce(records: readonly RecordInput[]): Promise<string[]> {
    const receipts = await this.#client.produce(this.topic, records)
    return receipts.map(({ partition, offset }) => `${partition}@${offset}`)
  }

  start(style: Style, options: WorkerOptions = {}): GroupWorker {
    const { urls = this.urls, mode = this.mode, member, concurrency, blockMs, stopMs, from } = options
    const args = [
      scriptOf(this.language, 'conformance/run'),
      'worker',
      urls.join(','),
      this.topic,
      mode,
      style,
      ...(member === undefined ? [] : [member]),
    ]
    const env = {
      CONCURRENCY: concurrency?.toString(),
      BLOCK_MS: blockMs?.toString(),
      STOP_MS: stopMs?.toString(),
      FROM: from,
    }
    const unitOf = (id: string) => (this.isQueue ? id : id.split('@')[0])
    const worker = new GroupWorker(args, env, (id) => {
      if (this.workers.some(({ running }) => [...running].some((other) => unitOf(other) === unitOf(id))))
        this.overlaps.push(id)
    })
    this.workers.push(worker)
    return worker
  }

  /** A way to the last broker that a case can watch, hold up and cut. */
  async line(): Promise<Line> {
    const sockets: Socket[] = []
    const toWorkers: Socket[] = []
    let replies = ''
    let requests = ''
    let hasVanished = false
    let isCut = false
    let loss: 'request' | 'response' | undefined
    const { hostname: host, port } = new URL(this.urls.at(-1)!)
    const server = createServer({ noDelay: true }, (near) => {
      if (isCut) return void near.destroy()
      const far = connect({ host, port: Number(port), noDelay: true })
      let lost: typeof loss
      near.on('error', () => far.destroy()).on('end', () => far.end())
      far.on('error', () => hasVanished || near.destroy()).on('end', () => hasVanished || near.end())
      near.on('data', (bytes: Buffer) => {
        requests += bytes.toString('latin1')
        if (hasVanished) return
        if (bytes.includes('POST /v1/transactions ')) [lost, loss] = [loss, undefined]
        if (lost !== 'request') far.write(bytes)
        else if (near.writable) near.end(DELIVERY_LOST)
      })
      far.on('data', (bytes: Buffer) => {
        replies += bytes.toString('latin1')
        if (hasVanished || !near.writable) return
        if (lost === 'response') near.end(DELIVERY_LOST)
        else near.write(bytes)
      })
      sockets.push(near, far)
      toWorkers.push(near)
    })
    this.#servers.push(server)
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return {
      url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
      ackCount: () => replies.split('"type":"acked"').length - 1,
      holdReplies: () => toWorkers.forEach((socket) => socket.cork()),
      releaseReplies: () => toWorkers.forEach((socket) => socket.uncork()),
      vanish: () => void (hasVanished = true),
      paths: () => Array.from(requests.matchAll(/ (\/\S*) HTTP\/1\.1\r\n/g), ([, path]) => path!),
      loseTransaction: (part) => void (loss = part),
      cut() {
        isCut = true
        for (const socket of sockets) socket.destroy()
      },
      repair: () => void (isCut = false),
    }
  }

  close(): void {
    for (const worker of this.workers) worker.signal('SIGKILL')
    for (const server of this.#servers) server.close()
  }

  /** Calls the group's API at the last broker, which no case kills. */
  call(method: string, path: string, body?: object): Promise<Record<string, unknown>> {
    return within(PATIENCE_MS, async () => {
      const init = body === undefined ? { method } : json(method, body)
      const answer = await call(this.urls.at(-1)!, `/v1/topics/${this.topic}/groups/g${path}`, init)
      assert.ok(answer.status < 300, JSON.stringify(answer.body))
      return answer.body
    })
  }

  async status(): Promise<GroupStatus> {
    return (await this.call('GET', '')) as unknown as GroupStatus
  }

  async parked(): Promise<readonly { readonly offset: number; readonly reason: string }[]> {
    return (await this.call('GET', '/records?state=parked'))['items'] as { offset: number; reason: string }[]
  }

  /** Asks less and less often, because a long wait is for a lease or for a worker that needs the CPU. */
  until(isReached: (status: GroupStatus) => boolean): Promise<void> {
    let round = 0
    return within(PATIENCE_MS, async () => {
      await delay(Math.min(500, 50 * ++round))
      const status = await this.status()
      assert.ok(isReached(status), `The group did not reach ${String(isReached)}: ${JSON.stringify(status)}`)
    })
  }

  /** Waits until all records are acknowledged, and checks that each was handled once, on its first attempt. */
  async handledOnce(ids: readonly string[]): Promise<void> {
    await this.until(({ lag }) => lag === 0)
    assert.deepEqual(
      this.workers.flatMap(({ started }) => started).toSorted(),
      ids.map((id) => `${id} 1`).toSorted(),
    )
    assert.deepEqual(
      { overlaps: this.overlaps, lost: this.workers.flatMap(({ lost }) => lost) },
      { overlaps: [], lost: [] },
    )
  }

  createOutput(config: { readonly transactions?: boolean } = {}): Promise<void> {
    return this.#client.createTopic(`${this.topic}-out`, { partitions: 1, config })
  }

  /** The keys of the stored outputs. */
  async outputs(): Promise<string[]> {
    const page = await this.#client.get(`/v1/topics/${this.topic}-out/records?consistency=linearizable`)
    return (page as { records: { key: string }[] }).records.map(({ key }) => key).toSorted()
  }
}
