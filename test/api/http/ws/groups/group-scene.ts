import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { TestContext } from 'node:test'
import { WebSocket, type ClientOptions } from 'ws'
import { BATCH_RECORDS_MAX } from '../../../../../src/api/service/produce/record-limits.ts'
import type { GroupConfig, GroupMode } from '../../../../../src/services/groups/port/settings.ts'
import { within } from '../../../../support/eventually.ts'
import { pluck, upTo } from '../../../../support/lists.ts'
import { call, createTopic, json } from '../../../../system/api.ts'
import { PLENTY } from '../session-client.ts'
import { GroupClient, PATIENCE_MS, SimpleClient } from './group-clients.ts'

export interface SceneSetup {
  readonly partitions?: number
  /** Records in each partition. */
  readonly records?: number
  readonly mode?: GroupMode
  /** Without it, the first subscription creates the group. */
  readonly config?: Partial<GroupConfig>
}

interface JoinOptions {
  readonly url?: string
  readonly member?: string | undefined
  readonly groupId?: string | undefined
  readonly ack?: 'auto'
  readonly credit?: number
  readonly bytes?: number
  readonly protocol?: string
  readonly autoPong?: boolean
}

interface Status {
  readonly coordinator: string
  readonly lag: number
  readonly lost: number
  readonly open: number
  readonly fetches: number
  readonly members: readonly { readonly partitions: readonly number[]; readonly running: number }[]
  readonly partitions: readonly { readonly nextOffset: number; readonly running: number }[]
}

let sceneCount = 0

/** A new topic on real brokers, its group 'g', and the sockets that subscribe to it. */
export class GroupScene {
  readonly topic = `shared-${sceneCount++}`
  url: string
  readonly #mode: GroupMode | undefined
  readonly #clients: (GroupClient | SimpleClient)[] = []

  static async create(url: string, setup: SceneSetup, t?: TestContext): Promise<GroupScene> {
    const { partitions = 1, records = 0, mode, config } = setup
    const scene = new GroupScene(url, mode)
    t?.after(() => scene.#finish())
    await createTopic(url, scene.topic, { partitions })
    if (records > 0) await Promise.all(upTo(partitions).map((partition) => scene.produce(records, partition)))
    if (config !== undefined) await scene.call('PUT', '/groups/g', { mode, config })
    return scene
  }

  constructor(url: string, mode: GroupMode | undefined) {
    this.url = url
    this.#mode = mode
  }

  /** A request below the topic that must succeed. */
  async call(method: string, path: string, body?: object): Promise<Record<string, unknown>> {
    const response = await call(this.url, `/v1/topics/${this.topic}${path}`, json(method, body))
    assert.ok(response.status < 300, JSON.stringify(response.body))
    return response.body
  }

  async produce(count: number, partition = 0, text = 'job'): Promise<void> {
    for (let left = count; left > 0; left -= BATCH_RECORDS_MAX)
      await this.call('POST', '/batches', {
        records: upTo(Math.min(left, BATCH_RECORDS_MAX)).map(() => ({ partition, text })),
      })
  }

  async status(): Promise<Status> {
    return (await this.call('GET', '/groups/g')) as unknown as Status
  }

  async until<Value>(read: (status: Status) => Value, expected: Value): Promise<void> {
    await within(PATIENCE_MS, async () => assert.deepEqual(read(await this.status()), expected))
  }

  untilPositions(expected: readonly number[]): Promise<void> {
    return this.until(({ partitions }) => pluck(partitions, 'nextOffset'), expected)
  }

  /** The number of partitions of each member. */
  untilLoads(expected: readonly number[]): Promise<void> {
    return this.until(({ members }) => members.map(({ partitions }) => partitions.length).sort(), expected)
  }

  async join(options: JoinOptions = {}): Promise<GroupClient> {
    const {
      url = this.url,
      member,
      groupId: id,
      ack,
      credit = PLENTY.records,
      bytes = PLENTY.bytes,
      protocol,
      autoPong = true,
    } = options
    const client = new GroupClient(
      new WebSocket(`${url.replace('http', 'ws')}/v1/ws`, protocol, { autoPong }),
    )
    this.#clients.push(client)
    await once(client.socket, 'open')
    const group = { name: 'g', mode: this.#mode, member, id, ack }
    client.send({
      type: 'subscribe',
      id: 'join',
      sid: 'a',
      topic: this.topic,
      group,
      credit: { records: credit, bytes },
    })
    await client.next('subscribed').catch(() => assert.fail(JSON.stringify([client.frames, client.faults])))
    return client
  }

  /** Breaks the socket, and waits until the broker has stored what the client held. */
  async crash({ socket }: GroupClient): Promise<void> {
    socket.close(4_000)
    await once(socket, 'close')
    await this.call('PATCH', '/groups/g', { paused: false })
  }

  simpleUrl(query: string, url = this.url): string {
    const mode = this.#mode === undefined ? '' : `&mode=${this.#mode}`
    return `${url.replace('http', 'ws')}/v1/topics/${this.topic}/subscribe?group=g${mode}${query}`
  }

  async joinSimple(query = '', options: ClientOptions = {}, url = this.url): Promise<SimpleClient> {
    const client = new SimpleClient(new WebSocket(this.simpleUrl(query, url), options))
    this.#clients.push(client)
    await once(client.socket, 'open')
    return client
  }

  #finish(): void {
    for (const { socket } of this.#clients) socket.terminate()
    for (const client of this.#clients) if (client instanceof GroupClient) client.assertFrameOrder()
  }
}
