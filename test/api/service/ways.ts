import { on, once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { json } from 'node:stream/consumers'
import { WebSocket } from 'ws'

import type { Selection } from '../../../src/services/log/port/selection.ts'
import type { ProblemBody } from '../http/support/open-gateway.ts'
import { asTextFrame, decodeBinary, encodeBinary } from '../http/ws/binary-frames.ts'
import { parseServerFrame, PLENTY } from '../http/ws/session-client.ts'
import type { Scene } from './scene.ts'

// Every way to produce and to read, behind one interface each. A new protocol adds its ways here.

/** A record as in a batch. */
interface RecordJson {
  readonly text?: string
  readonly base64?: string
  readonly key?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly contentType?: string
  readonly timestamp?: string
  readonly partition?: number
}

export interface Sent {
  readonly record: RecordJson
  /** Default: that of the scene. */
  readonly topic?: string
  readonly acks?: string
  readonly producer?: { readonly id: string; readonly epoch: number; readonly seq: number }
}

type Json = Readonly<Record<string, unknown>>

export type ProduceWay = (scene: Scene, sent: Sent) => Promise<{ receipt?: Json; problem?: ProblemBody }>

export const PRODUCE_WAYS = {
  record(scene, sent) {
    const { key, partition, headers = {}, contentType, timestamp } = sent.record
    const fields = Object.entries(headers).map(([name, value]) => [`Record-Header-${name}`, value])
    const more = { ...Object.fromEntries(fields), 'Content-Type': contentType, 'Record-Timestamp': timestamp }
    return post(scene, sent, 'records', valueOf(sent.record), { query: { key, partition }, headers: more })
  },
  async batch(scene, sent) {
    const result = await post(scene, sent, 'batches', Buffer.from(JSON.stringify({ records: [sent.record] })))
    return result.receipt === undefined ? result : { receipt: (result.receipt['results'] as Json[])[0]! }
  },
  ingest: (scene, sent) => post(scene, sent, 'ingest', Buffer.from(JSON.stringify(sent.record))),
  'session (JSON)': (scene, sent) => produceFrame(scene, 'synod.v1.json', sent, JSON.stringify),
  'session (binary)'(scene, sent) {
    const { text, base64: _, ...head } = sent.record
    const value = valueOf(sent.record)
    const records = [{ ...head, form: text === undefined ? 'bytes' : 'text', size: value.length }]
    return produceFrame(scene, 'synod.v1.bin', sent, (frame) => encodeBinary({ ...frame, records }, [value]))
  },
} satisfies Record<string, ProduceWay>

function valueOf({ text, base64 = '' }: RecordJson): Buffer {
  return text === undefined ? Buffer.from(base64, 'base64') : Buffer.from(text)
}

/** Drops the undefined fields. */
function texts(fields: Json): Record<string, string> {
  return Object.fromEntries(
    Object.entries(fields).flatMap(([name, value]) =>
      value === undefined ? [] : [[name, `${value as string | number}`]],
    ),
  )
}

function urlOf(
  scene: Scene,
  topic: string | undefined,
  rest: string,
  query: Json = {},
  selection: Selection = {},
): string {
  const search = new URLSearchParams(texts({ ...query, filter: selection.filter }))
  const lists = { key: selection.keys, keyBase64: selection.keysBase64, keyPrefix: selection.keyPrefixes }
  for (const [name, values = []] of Object.entries(lists))
    for (const value of values) search.append(name, value)
  return `${scene.url}/v1/topics/${topic ?? scene.topic.name}/${rest}?${search.toString()}`
}

async function post(
  scene: Scene,
  { topic, acks, producer }: Sent,
  rest: string,
  body: Buffer,
  more: { readonly query?: Json; readonly headers?: Json } = {},
): ReturnType<ProduceWay> {
  const numbering = {
    'Producer-Id': producer?.id,
    'Producer-Epoch': producer?.epoch,
    'Producer-Seq': producer?.seq,
  }
  const headers = texts({ ...scene.headers, ...numbering, ...more.headers })
  const response = await fetch(urlOf(scene, topic, rest, { acks, ...more.query }), {
    method: 'POST',
    headers,
    body,
  })
  const first = JSON.parse((await response.text()).split('\n')[0]!)
  return response.ok ? { receipt: first } : { problem: first }
}

async function produceFrame(
  scene: Scene,
  protocol: string,
  { record, topic = scene.topic.name, ...more }: Sent,
  encode: (frame: Json) => string | Buffer,
): ReturnType<ProduceWay> {
  const frame = encode({ type: 'produce', id: 'p', topic, records: [record], ...more })
  for await (const { type, results, problem } of messages(scene, `${scene.url}/v1/ws`, { protocol, frame })) {
    if (type === 'produced') return { receipt: (results as Json[])[0]! }
    if (type === 'error') return { problem: problem as ProblemBody }
  }
  throw new Error('The session ended without a response.')
}

/** The messages of a WebSocket, or the problem of its handshake. With a `frame`, it is a session. */
async function* messages(
  { headers }: Scene,
  url: string,
  {
    protocol,
    frame,
    signal,
  }: { protocol?: string; frame?: string | Buffer; signal?: AbortSignal | undefined },
): AsyncGenerator<Json> {
  const socket = new WebSocket(url.replace('http', 'ws'), protocol ?? [], { headers })
  const received = on(socket, 'message', { signal })
  socket.once('close', (code, reason) => {
    if (code === 1000) socket.emit('message', JSON.stringify({ end: String(reason) }))
  })
  try {
    const [, rejection] = await Promise.race([once(socket, 'open'), once(socket, 'unexpected-response')])
    if (rejection !== undefined) return yield { problem: await json(rejection as IncomingMessage) }
    if (frame !== undefined) socket.send(frame)
    for await (const [data, isBinary] of received) {
      const message = isBinary ? asTextFrame(decodeBinary(data)) : JSON.parse(String(data))
      yield frame === undefined ? message : parseServerFrame(message)
    }
  } finally {
    await received.return?.()
    socket.on('error', () => {}).terminate()
  }
}

export interface Wanted {
  readonly from: string
  readonly until?: string
  /** The read ends after this many records, at its end, or at a problem. Default: 1. */
  readonly count?: number
  /** Default: all partitions, or 0 for a way that reads only one. */
  readonly partition?: number
  readonly topic?: string
  readonly selection?: Selection
  /** Disconnects the client. */
  readonly signal?: AbortSignal
}

export type ReadWay = (
  scene: Scene,
  wanted: Wanted,
) => Promise<{ records: Json[]; lost?: number; end?: string; problem?: ProblemBody }>

/** Makes a way from a source of records, of `{ lost }`, of `{ end }` and of `{ problem }`. */
function readWay(source: (scene: Scene, wanted: Wanted) => AsyncIterable<Json>): ReadWay {
  return async (scene, wanted) => {
    const result: Awaited<ReturnType<ReadWay>> = { records: [] }
    for await (const item of source(scene, wanted)) {
      if ('problem' in item) return { ...result, problem: item['problem'] as ProblemBody }
      if ('end' in item) return { ...result, end: item['end'] as string }
      if ('lost' in item) result.lost = item['lost'] as number
      else if (result.records.push(item) === (wanted.count ?? 1)) break
    }
    return result
  }
}

function get(
  scene: Scene,
  { topic, signal, selection }: Wanted,
  rest: string,
  query?: Json,
): Promise<Response> {
  return fetch(urlOf(scene, topic, rest, query, selection), {
    headers: scene.headers,
    signal: signal ?? null,
  })
}

async function* page(scene: Scene, wanted: Wanted, rest: string): AsyncGenerator<Json> {
  for (let { from, until } = wanted; ;) {
    const response = await get(scene, wanted, rest, { from, until, wait: '60s' })
    const body = (await response.json()) as Json
    yield* response.ok ? (body['records'] as Json[]) : [{ problem: body }]
    if ('end' in body) yield { end: body['end'] }
    if (wanted.count !== Infinity) return
    ;[from, until] = [`cursor:${body['cursor'] as string}`, (body['until'] as string | undefined) ?? until]
  }
}

async function* lines(scene: Scene, wanted: Wanted, rest: string): AsyncGenerator<string> {
  const response = await get(scene, wanted, rest, {
    from: wanted.from,
    until: wanted.until,
    partition: wanted.partition,
  })
  if (!response.ok) return yield `{"problem":${await response.text()}}`
  const input = Readable.fromWeb(response.body!)
  try {
    yield* createInterface({ input })
  } finally {
    input.on('error', () => {}).destroy()
  }
}

async function* session(protocol: string, scene: Scene, wanted: Wanted): AsyncGenerator<Json> {
  const { from, until, partition, topic = scene.topic.name, signal, selection } = wanted
  const partitions = partition === undefined ? undefined : [partition]
  const subscribe = {
    type: 'subscribe',
    id: 's',
    sid: 's',
    topic,
    from,
    until,
    partitions,
    selection,
    credit: PLENTY,
  }
  const frame = protocol.endsWith('bin') ? encodeBinary(subscribe) : JSON.stringify(subscribe)
  for await (const message of messages(scene, `${scene.url}/v1/ws`, { protocol, frame, signal }))
    if (message['type'] === 'records') yield* message['records'] as Json[]
    else if (['reset', 'complete', 'error'].includes(message['type'] as string)) yield message
}

export const READ_WAYS = {
  record: readWay(async function* (scene, wanted) {
    for (let offset = Number(wanted.from); ; offset++) {
      const response = await get(scene, wanted, `partitions/${wanted.partition ?? 0}/records/${offset}`)
      if (!response.ok) return yield { problem: await response.json() }
      const field = (name: string): string => response.headers.get(name) ?? ''
      yield {
        topic: scene.topic.name,
        partition: Number(field('record-partition')),
        offset: Number(field('record-offset')),
        timestamp: field('record-timestamp'),
        key: decodeURIComponent(field('record-key')),
        contentType: field('content-type'),
        base64: Buffer.from(await response.arrayBuffer()).toString('base64'),
        headers: { trace: field('record-header-trace') },
      }
    }
  }),
  'partition page': readWay((scene, wanted) =>
    page(scene, wanted, `partitions/${wanted.partition ?? 0}/records`),
  ),
  'topic page': readWay((scene, wanted) => page(scene, wanted, 'records')),
  'NDJSON stream': readWay(async function* (scene, wanted) {
    for await (const line of lines(scene, wanted, 'stream')) if (line !== '') yield JSON.parse(line)
  }),
  events: readWay(async function* (scene, wanted) {
    for await (const line of lines(scene, wanted, 'events')) {
      const data =
        line.startsWith('{') || line.startsWith('data: ')
          ? JSON.parse(line.replace(/^data: /, ''))
          : undefined
      if (data !== undefined) yield 'code' in data ? { problem: data } : data
    }
  }),
  'simple WebSocket': readWay((scene, { topic, from, until, partition, signal, selection }) =>
    messages(scene, urlOf(scene, topic, 'subscribe', { from, until, partition }, selection), { signal }),
  ),
  'session (JSON)': readWay((scene, wanted) => session('synod.v1.json', scene, wanted)),
  'session (binary)': readWay((scene, wanted) => session('synod.v1.bin', scene, wanted)),
}
