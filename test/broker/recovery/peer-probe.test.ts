import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { test } from 'node:test'
import { fixedSecrets } from '../../../src/base/cluster-secrets.ts'
import { respondingBrokers } from '../../../src/broker/recovery/peer-probe.ts'
import { askHello } from '../../../src/replication/transport/bootstrap-endpoints.ts'
import { callingAs } from '../../support/http-cluster.ts'
import {
  PeerUnreachable,
  type Hello,
  type PeerAddress,
} from '../../../src/replication/transport/transport.ts'
import { brokerId } from '../../../src/base/ids.ts'

const at = (port: number): PeerAddress => ({ host: '127.0.0.1', port })
const noPause = () => Promise.resolve()
const silent = () => Promise.reject(new PeerUnreachable('Connection refused.'))
const hello = (id: number, clusterId = 'c'): Hello => ({
  brokerId: brokerId(id),
  storeId: String(id).repeat(32),
  clusterId,
  empty: false,
})

test('a broker counts as dead only if every attempt at every address fails', async () => {
  const questions = new Map<number, number>()
  const ask = ({ port }: PeerAddress): Promise<Hello> => {
    const count = (questions.get(port) ?? 0) + 1
    questions.set(port, count)
    if (port === 2 && count === 2) return Promise.resolve(hello(2))
    return port === 33 ? Promise.resolve(hello(3)) : silent()
  }
  const living = await respondingBrokers([at(2), at(3), at(33)], 'c', ask, noPause)
  assert.deepEqual(
    [...living],
    [
      [2, '2'.repeat(32)],
      [3, '3'.repeat(32)],
    ],
  )
  assert.equal(questions.get(3), 3)
})

test('brokers of another cluster do not count', async () => {
  const found = await respondingBrokers([at(2)], 'c', () => Promise.resolve(hello(2, 'another')), noPause)
  assert.equal(found.size, 0)
})

test('a process that responds with an error does not count as dead', async () => {
  const ask = () => Promise.reject(new Error('The broker has another cluster secret.'))
  await assert.rejects(respondingBrokers([at(2)], 'c', ask, noPause), {
    code: 'would-lose-quorum',
    message: /^A process is listening at 127\.0\.0\.1:2\. .*another cluster secret/,
  })
})

for (const [what, answer] of [
  ['is silent, as if paused,', () => undefined],
  ['closes at once, as one that has no room', (end: () => void) => end()],
] as const)
  test(`a process that accepts the connection and ${what} does not count as dead`, async (t) => {
    const server = createServer((socket) => {
      socket.on('error', () => undefined)
      t.after(() => socket.destroy())
      answer(() => socket.destroy())
    })
    server.listen(0, '127.0.0.1')
    t.after(() => server.close())
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    const ask = (address: PeerAddress) =>
      askHello(address, { ...callingAs(1, fixedSecrets()), timeoutMs: 200 })
    await assert.rejects(respondingBrokers([at(port)], 'c', ask, noPause), { code: 'would-lose-quorum' })
  })
