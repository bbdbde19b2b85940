import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test, type TestContext } from 'node:test'
import { askHello } from '../../../src/replication/transport/bootstrap-endpoints.ts'
import { groupId } from '../../../src/base/ids.ts'
import { eventually } from '../../support/eventually.ts'
import { callingAs, introduce, startBroker, type TestBroker } from '../../support/http-cluster.ts'

const [OLD, NEW] = [randomBytes(32), randomBytes(32)]

async function rotatingBroker(t: TestContext, id: number) {
  const secrets = { list: [OLD], all: () => secrets.list }
  const broker = await startBroker(t, id, { secrets })
  broker.handlers.hello = { brokerId: broker.id, storeId: 'ab'.repeat(16), clusterId: '', empty: true }
  broker.handlers.onRequestDo = async (_from, { body }) => body
  return { ...broker, secrets }
}

const echo = (from: TestBroker, to: TestBroker) =>
  from.transport.request(to.id, { kind: 'echo', group: groupId(1), body: OLD }, { timeoutMs: 5_000 })

test('lanes and bootstrap calls follow a rotation, and no lane reconnects', async (t) => {
  const [one, two] = [await rotatingBroker(t, 1), await rotatingBroker(t, 2)]
  introduce(one, two)
  await eventually(() => Promise.all([echo(one, two), echo(two, one)]))
  const address = { host: '127.0.0.1', port: two.transport.port }

  for (const list of [[OLD, NEW], [NEW, OLD], [NEW]]) {
    for (const broker of [one, two]) {
      broker.secrets.list = list
      await Promise.all([echo(one, two), echo(two, one)])
      await askHello(address, callingAs(one.id, one.secrets))
    }
  }
  for (const { transport } of [one, two]) assert.equal(transport.counters().lanesLost, 0)
})

test('an open lane of a peer that still signs with a removed secret is closed', async (t) => {
  const [one, two] = [await rotatingBroker(t, 1), await rotatingBroker(t, 2)]
  introduce(one, two)
  await eventually(() => echo(one, two))
  two.secrets.list = [NEW]
  two.handlers.onRequestDo = () => assert.fail('The request was delivered.')
  await assert.rejects(echo(one, two), { name: 'PeerLost' })
  assert.ok(two.transport.counters().authenticationFailures >= 1)
})
