import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { generateKey } from '../../src/services/access/keys.ts'
import { Gateway } from '../../src/api/http/gateway.ts'
import { openPorts } from '../../test/api/http/support/test-ports.ts'
import { BY_OPERATOR } from '../../test/support/operator.ts'
import { parseResponse, quantile } from '../support/http-load.ts'
import { benchOptions } from '../support/options.ts'

/**
 * Measures what credentials add to a request, and whether the time of a rejection reveals anything. The gateway, the
 * socket and access control are real. The log is a stub, because the noise of a disk is far larger than these
 * differences. `npm run bench -- access [--rounds 300 --requests 128]`
 */
const { rounds, requests } = benchOptions({ rounds: 300, requests: 128 }).counts
const WARM_UP_ROUNDS = 100
const VALUE = 'x'.repeat(100)
const cleanUps: (() => unknown)[] = []

/** Starts a gateway in front of a broker in this process. */
async function startGateway() {
  const ports = await openPorts({ after: (hook) => cleanUps.push(hook) })
  for (const topic of ['orders', 'hidden']) await ports.topics.add(topic)
  const receipt = {
    baseOffset: 0,
    recordCount: 1,
    appendedAtMs: 0,
    duplicate: false,
    leader: ports.cluster.broker,
  }
  ports.log.append = async () => receipt
  const log = { info() {}, warn() {}, error: console.error }
  const gateway = new Gateway(ports, { version: '', metrics: async () => '', log })
  return { access: ports.access, ...(await gateway.listen({ host: '127.0.0.1', port: 0 })) }
}

/** Returns a function that sends the request `requests` times, `depth` at once, and returns the microseconds for each. */
async function measurer(port: number, { status, line, depth }: Exchange, credential?: string) {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true })
  await once(socket, 'connect')
  const authorization = credential === undefined ? '' : `Authorization: Bearer ${credential}\r\n`
  const rest = line.startsWith('POST') ? `Content-Length: ${VALUE.length}\r\n\r\n${VALUE}` : '\r\n'
  const burst = Buffer.from(`${line} HTTP/1.1\r\nHost: localhost\r\n${authorization}${rest}`.repeat(depth))
  let left = 0
  let finish = () => {}
  let unread: Buffer = Buffer.alloc(0)
  socket.on('data', (data: Buffer) => {
    unread = unread.length === 0 ? data : Buffer.concat([unread, data])
    for (let response; (response = parseResponse(unread)) !== undefined; left--) {
      assert.equal(response.status, status)
      unread = unread.subarray(response.byteLength)
    }
    if (left === 0) finish()
    else if (left % depth === 0 && unread.length === 0) socket.write(burst)
  })
  return async () => {
    const startMs = performance.now()
    const count = (left = depth * Math.ceil(requests / depth))
    socket.write(burst)
    await new Promise<void>((resolve) => (finish = resolve))
    return ((performance.now() - startMs) * 1_000) / count
  }
}

interface Exchange {
  readonly line: string
  readonly status: number
  readonly depth: number
}

type Measure = Awaited<ReturnType<typeof measurer>>

/** The two take turns, and swap their order in each round. */
async function compare(name: string, base: Measure, other: Measure): Promise<void> {
  const bases: number[] = []
  const differences: number[] = []
  for (let round = -WARM_UP_ROUNDS; round < rounds; round++) {
    const early = round % 2 === 0 ? await other() : undefined
    const baseUs = await base()
    const otherUs = early ?? (await other())
    if (round < 0) continue
    bases.push(baseUs)
    differences.push(otherUs - baseUs)
  }
  const at = (values: number[], q: number) =>
    quantile(
      values.toSorted((a, b) => a - b),
      q,
    ).toFixed(1)
  const spread = `quartiles ${at(differences, 0.25)} to ${at(differences, 0.75)}`
  console.log(
    `${name.padEnd(52)}${at(differences, 0.5).padStart(5)} µs more than ${at(bases, 0.5)} (${spread})`,
  )
}

const open = await startGateway()
const { access, port } = await startGateway()
const spec = { name: 'shop', grants: ['produce:orders'], limits: {} }
const { text: key, value } = await access.createApiKey(spec, BY_OPERATOR)
const produce = (depth: number) => ({ line: 'POST /v1/topics/orders/records', status: 201, depth })
const read = (topic: string, status: number) => ({
  line: `GET /v1/topics/${topic}/records`,
  status,
  depth: 1,
})

for (const depth of [64, 1])
  await compare(
    `produce with a key against none, ${depth} in flight`,
    await measurer(open.port, produce(depth)),
    await measurer(port, produce(depth), key),
  )
await compare(
  'the same header, ignored by an open cluster',
  await measurer(open.port, produce(1)),
  await measurer(open.port, produce(1), 'x'.repeat(key.length)),
)
await compare(
  '403 for a topic that exists, against a missing one',
  await measurer(port, read('absent', 403), key),
  await measurer(port, read('hidden', 403), key),
)
await compare(
  '401 for a wrong secret, against an unknown id',
  await measurer(port, read('orders', 401), generateKey().text),
  await measurer(port, read('orders', 401), generateKey(value.id).text),
)
process.exit(0)
