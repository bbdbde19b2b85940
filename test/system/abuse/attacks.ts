import type { Socket } from 'node:net'
import { frameOf } from '../../api/kafka/support/wire-client.ts'
import { handshake } from './support.ts'

const MIB = 2 ** 20
const SPACES = Buffer.alloc(4 * MIB - 4_096, ' ')

/** The topics that attackers use: `deep` has large records, `wide` has many empty partitions, and `jobs` has one. */
export const DEEP = { recordCount: 100, recordBytes: 1_000_000 }
export const WIDE_PARTITIONS = 100

/** One way to make a broker hold something. The socket is connected, and never reads. */
export interface Attack {
  /** The pool that it fills. */
  readonly pool: string
  readonly port?: 'internal' | 'kafka'
  /** `authorization` is a header line with a hostile key. `round` differs for each connection. */
  run(socket: Socket, authorization: string, round: number): void
}

const head = (line: string, headers = ''): string => `${line} HTTP/1.1\r\nHost: localhost\r\n${headers}\r\n`
const upgrade = (path: string, authorization: string): string =>
  `${handshake(path).slice(0, -2)}${authorization}\r\n`
/** The records after each offset are more than the kernel's buffers take. */
const offsetOf = (round: number): number => (round * 7) % (DEEP.recordCount - 20)

/** The header of a text frame whose mask changes nothing. */
function frameHeader(payloadBytes: number): Buffer {
  const header = Buffer.alloc(14)
  header.writeUInt16BE(0x81ff)
  header.writeBigUInt64BE(BigInt(payloadBytes), 2)
  return header
}

function frame(fields: object): Buffer {
  const payload = Buffer.from(JSON.stringify(fields))
  return Buffer.concat([frameHeader(payload.length), payload])
}

function sendAll(socket: Socket, ...pieces: (string | Buffer)[]): void {
  for (const piece of pieces) socket.write(piece)
}

function subscribeOften(
  socket: Socket,
  key: string,
  count: number,
  fieldsOf: (index: number) => object,
): void {
  const frames = Array.from({ length: count }, (_, index) =>
    frame({ type: 'subscribe', id: `${index}`, sid: `s${index}`, ...fieldsOf(index) }),
  )
  sendAll(socket, upgrade('/v1/ws', key), ...frames)
}

/** The requests with which a Kafka client presents the key of this header line. */
export function kafkaLogin(authorization: string): Buffer {
  const authBytes = Buffer.from(`\0key\0${authorization.trim().split(' ').at(-1)}`)
  return Buffer.concat([
    frameOf('SaslHandshake', { mechanism: 'PLAIN' }),
    frameOf('SaslAuthenticate', { authBytes }),
  ])
}

function kafkaFetch(topic: string, offsets: readonly number[], maxWaitMs: number): Buffer {
  const partitions = offsets.map((fetchOffset, partition) => ({
    partition,
    fetchOffset,
    partitionMaxBytes: 8 * MIB,
  }))
  return frameOf('Fetch', { maxWaitMs, minBytes: 1, topics: [{ topic, partitions }] }, 12)
}

export const ATTACKS: Readonly<Record<string, Attack>> = {
  'says nothing': { pool: 'public-connections', run: () => {} },
  'says nothing to the internal port': { pool: 'internal-connections', port: 'internal', run: () => {} },
  'never ends its headers': {
    pool: 'public-connections',
    run: (socket) => socket.write(`GET / HTTP/1.1\r\nX: ${'x'.repeat(15_000)}`),
  },
  'pipelines requests for a document': {
    pool: 'pipelines',
    run: (socket) => socket.write(head('GET /openapi.yaml').repeat(990)),
  },
  'sends an unread body in chunks of one byte': {
    pool: 'pipelines',
    run: (socket, key) =>
      sendAll(
        socket,
        head(
          'GET /v1/topics/wide/partitions/0/records?from=latest&wait=60s',
          `${key}Transfer-Encoding: chunked\r\n`,
        ),
        '1\r\nx\r\n'.repeat(4_000),
      ),
  },
  'opens a session, and sends no credentials': {
    pool: 'waiting-sessions',
    run: (socket) => socket.write(handshake('/v1/ws')),
  },
  'never ends a body': {
    pool: 'bodies',
    run: (socket, key) =>
      sendAll(socket, head('POST /v1/topics/wide/batches', `${key}Content-Length: ${4 * MIB}\r\n`), SPACES),
  },
  'never ends a line of an ingest': {
    pool: 'ingests',
    run: (socket, key) =>
      sendAll(socket, head('POST /v1/topics/wide/ingest', `${key}Content-Length: ${8 * MIB}\r\n`), SPACES),
  },
  'never ends a frame': {
    pool: 'frames',
    run: (socket, key) => sendAll(socket, upgrade('/v1/ws', key), frameHeader(4 * MIB), SPACES),
  },
  'reads no page': {
    pool: 'responses',
    run: (socket, key, round) =>
      socket.write(
        head(
          `GET /v1/topics/deep/partitions/0/records?from=${offsetOf(round)}&maxBytes=${4 * MIB}`,
          key,
        ).repeat(3),
      ),
  },
  'reads no stream': {
    pool: 'backlogs',
    run: (socket, key, round) =>
      socket.write(head(`GET /v1/topics/deep/stream?from=${offsetOf(round)}`, key)),
  },
  'reads no subscription': {
    pool: 'backlogs',
    run: (socket, key, round) =>
      socket.write(upgrade(`/v1/topics/deep/subscribe?from=${offsetOf(round)}`, key)),
  },
  'subscribes without credit': {
    pool: 'backlogs',
    run: (socket, key, round) =>
      subscribeOften(socket, key, 16, (index) => ({
        topic: 'deep',
        from: String(offsetOf(round + index)),
        credit: { records: 0, bytes: 0 },
      })),
  },
  'follows many partitions': {
    pool: 'readers',
    run: (socket, key) =>
      subscribeOften(socket, key, 16, () => ({ topic: 'wide', credit: { records: 1, bytes: 1 } })),
  },
  'fetches large jobs, and reads none': {
    pool: 'responses',
    run: (socket, key, round) =>
      socket.write(
        head(
          `POST /v1/topics/deep/groups/g${round % 100}/fetch?mode=queue&from=earliest&maxBytes=${4 * MIB}`,
          `${key}Content-Length: 0\r\n`,
        ).repeat(3),
      ),
  },
  'says nothing to the Kafka port': { pool: 'public-connections', port: 'kafka', run: () => {} },
  'never ends a Kafka request': {
    pool: 'bodies',
    port: 'kafka',
    run: (socket, key) => sendAll(socket, kafkaLogin(key), Buffer.of(1, 0, 0, 0), SPACES),
  },
  'reads no response to a Fetch': {
    pool: 'backlogs',
    port: 'kafka',
    run(socket, key, round) {
      const request = kafkaFetch('deep', [offsetOf(round)], 0)
      sendAll(socket, kafkaLogin(key), ...Array<Buffer>(5).fill(request))
      // The pool of responses may evict nearly all of these connections at first. An attacker notices that only if it writes again.
      const repeat = setInterval(() => socket.write(request), 2_000)
      socket.once('close', () => clearInterval(repeat))
    },
  },
  'watches the cluster many times': {
    pool: 'readers',
    run: (socket, key) => subscribeOften(socket, key, 64, () => ({ type: 'watch', feed: 'cluster' })),
  },
  'waits for jobs in many subscriptions': {
    pool: 'readers',
    run: (socket, key) =>
      subscribeOften(socket, key, 64, (index) => ({
        topic: 'jobs',
        group: { name: `workers-${index}`, mode: 'queue' },
        credit: { records: 1, bytes: 1 },
      })),
  },
}
