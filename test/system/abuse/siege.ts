import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { WebSocket } from 'ws'
import { readClusterFile, type DevBroker } from '../../../src/cli/dev/cluster-file.ts'
import { recordBatch, recordsIn } from '../../api/kafka/support/record-batches.ts'
import { WireClient } from '../../api/kafka/support/wire-client.ts'
import type { DevCluster } from '../../support/dev-cluster.ts'
import { call, createTopic, json, produce } from '../api.ts'
import { DEEP, kafkaLogin, WIDE_PARTITIONS, type Attack } from './attacks.ts'

/** An attacker whose connection was closed returns after this time. */
const RETURN_MS = 2_000
/** An attacker checks this often whether its connection was reset. */
const CHECK_MS = 500
const PATIENCE_MS = 60_000
const HOSTILE_KEYS = 3
const HOSTILE_ADDRESSES = 8
/** Only Linux has more than one loopback address without setup. */
const addressOf = (index: number): string => `127.0.0.${process.platform === 'linux' ? index + 1 : 1}`

const bearer = (key: string) => ({ authorization: `Bearer ${key}` })

/** Hostile connections at the first broker of a cluster, and callers who must not notice them. */
export class Siege {
  readonly #url: string
  readonly #ports: Record<'public' | 'internal' | 'kafka', number>
  readonly #keys: { readonly admin: string; readonly modest: string; readonly hostile: readonly string[] }
  readonly #sockets = new Set<Socket>()
  #generation = 0
  /** How many connections the attackers have opened. */
  connectionCount = 0
  /** One of the attackers' addresses is also that of the modest callers. */
  sharesAddress = true

  private constructor(
    url: string,
    { internalPort, kafkaPort }: DevBroker,
    [admin = '', modest = '', ...hostile]: readonly string[],
  ) {
    this.#url = url
    this.#ports = { public: Number(new URL(url).port), internal: internalPort, kafka: kafkaPort! }
    this.#keys = { admin, modest, hostile }
  }

  /** Creates the topics and the keys. No key has limits. */
  static async prepare(cluster: DevCluster): Promise<Siege> {
    const { url } = cluster.broker('1')
    await createTopic(url, 'orders')
    await createTopic(url, 'deep')
    await createTopic(url, 'jobs')
    await createTopic(url, 'wide', { partitions: WIDE_PARTITIONS })
    for (let sent = 0; sent < DEEP.recordCount; sent++)
      assert.equal((await produce(url, 'deep', 'x'.repeat(DEEP.recordBytes))).status, 201)
    const keys: string[] = []
    const hostile = Array.from({ length: HOSTILE_KEYS }, () => [
      'produce:wide',
      'read:wide',
      'read:deep',
      'read:jobs',
      'join:*',
    ])
    for (const grants of [['admin'], ['produce:orders', 'read:orders'], ...hostile]) {
      const headers = keys[0] === undefined ? {} : bearer(keys[0])
      keys.push(
        String(
          (await call(url, '/v1/api-keys', json('POST', { name: 'k', grants }, headers))).body['secret'],
        ),
      )
    }
    return new Siege(url, readClusterFile(cluster.folder)!.brokers[0]!, keys)
  }

  /** Adds one attacker, who connects again whenever the broker closes its connection, until `lift`. */
  add(attack: Attack, generation = this.#generation): void {
    if (generation !== this.#generation) return
    const round = this.connectionCount++
    const port = this.#ports[attack.port ?? 'public']
    const localAddress = addressOf((round % HOSTILE_ADDRESSES) + (this.sharesAddress ? 0 : 1))
    const socket = connect({ host: '127.0.0.1', port, localAddress, allowHalfOpen: true }).pause()
    this.#sockets.add(socket)
    socket.on('error', () => {}).on('end', () => socket.destroy())
    socket.once('connect', () => {
      attack.run(socket, `Authorization: Bearer ${this.#keys.hostile[round % HOSTILE_KEYS]}\r\n`, round)
      // A socket that is never read would not notice its end. This reads the first bytes only, and an empty write reports a reset.
      socket.read(0)
      const check = setInterval(() => socket.writableLength === 0 && socket.write(''), CHECK_MS)
      socket.once('close', () => clearInterval(check))
    })
    socket.once('close', () => {
      this.#sockets.delete(socket)
      setTimeout(() => this.add(attack, generation), RETURN_MS).unref()
    })
  }

  lift(): void {
    this.#generation++
    for (const socket of this.#sockets) socket.destroy()
  }

  /** The value of `synod_pool_NAME` for each pool. */
  async pools(
    name: 'used' | 'capacity' | 'evictions_total' | 'refusals_total',
  ): Promise<Map<string, number>> {
    const { body } = await call(this.#url, '/metrics', { headers: bearer(this.#keys.admin) })
    const samples = [...String(body['text']).matchAll(/^synod_pool_(\w+)\{pool="(.+)"\} (\S+)/gm)]
    return new Map(
      samples.filter(([, each]) => each === name).map(([, , pool = '', value]) => [pool, Number(value)]),
    )
  }

  /** One request of each kind by the modest key, a probe, and an administrator. Each has a new connection, and throws if it fails. */
  modestRequests(): Record<string, () => Promise<void>> {
    const { admin, modest } = this.#keys
    const expect = async (status: number, key: string | undefined, path: string, init: RequestInit = {}) => {
      const headers = { ...(key !== undefined && bearer(key)), connection: 'close' }
      const response = await fetch(this.#url + path, {
        ...init,
        headers,
        signal: AbortSignal.timeout(PATIENCE_MS),
      })
      const text = await response.text()
      assert.ok(response.status === status && !text.includes('"problem"'), `${path}: ${text.slice(0, 300)}`)
    }
    const post = (body: string) => ({ method: 'POST', body: Buffer.from(body) })
    return {
      produce: () => expect(201, modest, '/v1/topics/orders/records', post('x'.repeat(100_000))),
      ingest: () => expect(200, modest, '/v1/topics/orders/ingest', post('{"value":1}\n'.repeat(100))),
      page: () => expect(200, modest, '/v1/topics/orders/records?from=earliest&limit=5'),
      session: () => this.#readInSession(modest),
      kafka: () => this.#useKafka(modest),
      probe: () => expect(200, undefined, '/readyz'),
      administrator: () =>
        expect(200, admin, '/v1/api-keys/anonymous', { ...post('{"grants":[]}'), method: 'PATCH' }),
    }
  }

  async #useKafka(key: string): Promise<void> {
    const client = await WireClient.connect(this.#ports.kafka)
    try {
      client.socket.write(kafkaLogin(key))
      await Promise.all([client.nextFrame(), client.nextFrame()])
      const topicData = [{ name: 'orders', partitionData: [{ records: recordBatch(['x'.repeat(100_000)]) }] }]
      const [stored] = (await client.call('Produce', { acks: -1, topicData }, 11)).responses[0]!
        .partitionResponses
      const topics = [
        { topic: 'orders', partitions: [{ fetchOffset: stored!.baseOffset, partitionMaxBytes: 1 }] },
      ]
      const [read] = (await client.call('Fetch', { topics }, 12)).responses[0]!.partitions
      assert.deepEqual([stored!.errorCode, read!.errorCode, recordsIn(read!.records).length], [0, 0, 1])
    } finally {
      client.close()
    }
  }

  /** As a page does: it connects as a stranger, and sends its credentials in a frame. */
  async #readInSession(token: string): Promise<void> {
    const socket = new WebSocket(`${this.#url.replace('http', 'ws')}/v1/ws`)
    try {
      await once(socket, 'open')
      const credit = { records: 1, bytes: 1_000_000 }
      socket.send(JSON.stringify({ type: 'auth', id: '1', token }))
      socket.send(
        JSON.stringify({ type: 'subscribe', id: '2', sid: 's', topic: 'orders', from: 'earliest', credit }),
      )
      await new Promise<void>((resolve, reject) => {
        socket.on('close', (code) => reject(new Error(`The session was closed with ${code}.`)))
        socket.on('message', (data: Buffer) => {
          const { type } = JSON.parse(data.toString()) as { type: string }
          if (type === 'records') resolve()
          else if (type === 'error') reject(new Error(data.toString()))
        })
      })
    } finally {
      socket.terminate()
    }
  }
}
