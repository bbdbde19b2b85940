import { once } from 'node:events'
import { WebSocket } from 'ws'
import { createSynodClient } from 'synod-client'
import type { DevCluster } from '../../test/support/dev-cluster.ts'
import { call } from '../../test/system/api.ts'
import { spreadText } from '../compare/table.ts'
import { cpuSeconds, pidsOf } from '../support/processes.ts'
import { Connection, deliveryOf, fillTopic, put } from './workers.ts'

const JOBS = '/v1/topics/jobs'
const SESSIONS = 6
const CREDIT = 500

/** Workers at all brokers drain a backlog from a queue. The ways to do that take turns. */
export async function throughput(
  cluster: DevCluster,
  { records, bytes, workers, rounds }: Record<'records' | 'bytes' | 'workers' | 'rounds', number>,
): Promise<void> {
  const urls = cluster.brokers().map(({ url }) => url)
  const spreadOver = (length: number) => Array.from({ length }, (_, index) => urls[index % urls.length]!)
  const overHttp = (count: number, limit: number) => (group: string) =>
    Promise.all(spreadOver(count).map((url) => fetchAll(url, group, limit)))
  const ways = Object.entries({
    'HTTP, 10 per request': overHttp(workers, 10),
    'HTTP, 100 per request': overHttp(Math.ceil(workers / 4), 100),
    [`sessions with a credit of ${CREDIT}, 10 per ack`]: (group: string) =>
      subscribeAll(spreadOver(SESSIONS), group, records),
    [`client.work with a concurrency of ${CREDIT}`]: (group: string) =>
      workAll(spreadOver(SESSIONS), group, records),
  }).map(([name, drain]) => ({ name, drain, rates: [] as number[], micros: [] as number[] }))
  await fillTopic(urls[0]!, JOBS, records, bytes)
  // Round 0 warms up the JIT compiler.
  for (let round = 0; round <= rounds; round++) {
    for (const [index, { drain, rates, micros }] of ways.entries()) {
      const group = `round-${round}-${index}`
      await put(urls[0]!, `${JOBS}/groups/${group}`, { mode: 'queue' })
      const [startMs, cpuBefore] = [performance.now(), cpuSeconds(pidsOf(cluster))]
      await drain(group)
      rates.push((records / (performance.now() - startMs)) * 1_000)
      micros.push(((cpuSeconds(pidsOf(cluster)) - cpuBefore) / records) * 1e6)
      const { body } = await call(urls[0]!, `${JOBS}/groups/${group}`)
      if (body['lag'] !== 0 || body['open'] !== 0)
        throw new Error(`Records are left: ${JSON.stringify(body)}`)
    }
  }
  for (const { name, rates, micros } of ways)
    console.log(
      `${name}: ${spreadText(rates.slice(1))} records/s, ${spreadText(micros.slice(1), 1)} µs of broker CPU each`,
    )
}

async function fetchAll(url: string, group: string, limit: number): Promise<void> {
  const connection = new Connection(url)
  for (let done: string | undefined = ''; done !== undefined;) {
    const body = await connection.post(`${JOBS}/groups/${group}/fetch?limit=${limit}&wait=0s&done=${done}`)
    done = deliveryOf(body)
  }
  connection.close()
}

/** The TypeScript library, with one record per handler. Resolves when the acks of `count` records are durable. */
async function workAll(urls: readonly string[], group: string, count: number): Promise<void> {
  const stop = new AbortController()
  const options = { group, concurrency: CREDIT, signal: stop.signal }
  let left = count
  const handle = (): void => {
    if (--left === 0) stop.abort()
  }
  await Promise.all(urls.map((url) => createSynodClient(url, { WebSocket }).work('jobs', options, handle)))
}

interface Frame {
  readonly type: string
  readonly delivery?: string
  readonly records?: readonly { readonly partition: number; readonly offset: number }[]
}

/** Resolves when the acks of `count` records are durable. */
async function subscribeAll(urls: readonly string[], name: string, count: number): Promise<void> {
  const sockets = urls.map((url) => new WebSocket(`${url}/v1/ws`))
  let left = count
  for (const socket of sockets) {
    const credit = { records: CREDIT, bytes: 2 ** 24 }
    socket.on('open', () =>
      send(socket, { type: 'subscribe', id: '1', topic: 'jobs', group: { name }, credit }),
    )
    socket.on('message', (data: Buffer) => {
      const { type, delivery, records } = JSON.parse(data.toString()) as Frame
      if (type === 'error') socket.emit('error', new Error(data.toString()))
      if (type === 'end') socket.close()
      if (records === undefined) return
      const ids = records.map(({ partition, offset }) => `${partition}@${offset}`)
      while (ids.length > 0) send(socket, { type: 'ack', delivery, done: ids.splice(0, 10) })
      send(socket, { type: 'credit', records: records.length, bytes: data.length })
      left -= records.length
      if (left === 0) for (const each of sockets) send(each, { type: 'unsubscribe', id: '2' })
    })
  }
  await Promise.all(sockets.map((socket) => once(socket, 'close')))
}

function send(socket: WebSocket, frame: object): void {
  socket.send(JSON.stringify({ ...frame, sid: 'a' }))
}
