// The ways out of "A stopped partition" in docs/guides/recovery.md.
import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { Entry } from '../../../src/replication/replica/state-machine.ts'
import { ShardMachine } from '../../../src/services/groups/machine/shard-machine.ts'
import { RecordMachine } from '../../../src/services/log/records/record-machine.ts'
import { TransactionMachine } from '../../../src/services/transactions/machine/transaction-machine.ts'
import { runCommand, startCommand } from '../../cli/run-command.ts'
import { startLocalBroker } from '../../support/local-broker.ts'
import { within } from '../../support/eventually.ts'

/** A broker whose machines of this class throw at each entry that has the text, until `repair` is called. */
async function poisoned(t: TestContext, machine: { apply(entry: Entry): unknown }, text = 'poison') {
  const { apply } = machine
  const bug = t.mock.method(machine, 'apply', function (this: unknown, entry: Entry) {
    if (Buffer.from(entry.body).includes(text)) throw new RangeError('A planted bug.')
    return apply.call(this, entry)
  })
  const { publicUrl: url } = await startLocalBroker(t, { groupShards: '2' })
  const headers: Record<string, string> = { 'content-type': 'application/json' }
  const call = async (line: string, body?: unknown, more = {}) => {
    const [method = '', path] = line.split(' ')
    const init = {
      method,
      headers: { ...headers, ...more },
      body: body === undefined ? null : JSON.stringify(body),
    }
    const response = await fetch(`${url}${path}`, init)
    return { status: response.status, text: await response.text() }
  }
  const synod = (...words: string[]) => runCommand(...words, '--url', url)
  /** The number of the topic's stopped partition. */
  const stopped = (topic: string) =>
    within(10_000, async () => {
      const { text } = await call('GET /v1/cluster/health')
      return new RegExp(`has failed or diverged: ${topic}/(\\d+)`).exec(text)?.[1] ?? assert.fail(text)
    })
  await call('PUT /v1/topics/orders', {})
  return { url, call, synod, stopped, headers, repair: () => bug.mock.restore() }
}

test('doctor names a stopped shard of groups, and a reset costs only the groups of that shard', async (t) => {
  const { url, call, synod, stopped } = await poisoned(t, ShardMachine.prototype)
  const groups = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => `/v1/topics/orders/groups/${name}`)
  const statuses = (method: string) =>
    Promise.all(
      groups.map(async (path) => (await call(`${method} ${path}`, method === 'PUT' ? {} : undefined)).status),
    )
  await statuses('PUT')
  await call('PUT /v1/topics/orders/groups/poison', {})
  const number = await stopped('_synod.groups')
  const before = await statuses('GET')
  assert.deepEqual(new Set(before), new Set([200, 503]))
  assert.match(
    (await call(`GET ${groups[before.indexOf(503)]}`)).text,
    /partition-stopped.*_synod\.groups\/\d has stopped/s,
  )
  assert.match((await call('GET /metrics')).text, /^synod_replicas_stopped 1$/m)
  const doctor = await startCommand('doctor', '--url', url)
  await doctor.ended.catch(() => undefined)
  assert.match(doctor.lines.join('\n'), /_synod\.groups\/\d.*a-stopped-partition/s)

  await assert.rejects(synod('partition', 'reset', '_synod.groups', number), /permanently removes/)
  await assert.rejects(
    synod('partition', 'reset', '_synod.groups', String(1 - Number(number)), '--yes'),
    /has not stopped/,
  )
  await synod('partition', 'reset', '_synod.groups', number, '--yes')
  assert.deepEqual(
    await statuses('GET'),
    before.map((status) => (status === 503 ? 404 : 200)),
  )
  assert.deepEqual(
    await statuses('PUT'),
    before.map((status) => (status === 503 ? 201 : 200)),
  )
  assert.match((await call('GET /metrics')).text, /^synod_replicas_stopped 0$/m)
})

test('transactions work again after a reset of their shard', async (t) => {
  const { call, synod, stopped, repair } = await poisoned(t, TransactionMachine.prototype, 'begin')
  const commit = () =>
    call('POST /v1/transactions', { records: [{ topic: 'orders', value: 1 }] }, { 'idempotency-key': 'k' })
  await commit()
  repair()
  const number = await stopped('_synod.transactions')
  assert.match((await commit()).text, /partition-stopped/)
  await synod('partition', 'reset', '_synod.transactions', number, '--yes')
  assert.ok((await commit()).status < 300)
})

test('schedules fire again after a reset of their shard', async (t) => {
  const { call, synod, stopped } = await poisoned(t, RecordMachine.prototype)
  const put = (value: string) => call('PUT /v1/topics/orders/schedules/s', { delay: '10ms', value })
  await put('poison')
  const number = await stopped('_synod.schedules')
  assert.match((await put('fine')).text, /partition-stopped/)
  await synod('partition', 'reset', '_synod.schedules', number, '--yes')
  assert.equal((await put('fine')).status, 201)
  await within(10_000, async () =>
    assert.match((await call('GET /v1/topics/orders/records?from=0')).text, /fine/),
  )
})

test('the audit log begins again after a reset', async (t) => {
  const { call, stopped, headers, repair } = await poisoned(t, RecordMachine.prototype)
  const { secret: key } = JSON.parse(
    (await call('POST /v1/api-keys', { name: 'root', grants: ['admin'] })).text,
  ) as {
    secret: string
  }
  headers['authorization'] = `Bearer ${key}`
  await call('PUT /v1/topics/poison', {})
  await stopped('_synod.audit')
  repair()
  assert.equal((await call('POST /v1/topics/_synod.audit/partitions/0/reset')).status, 204)
  await within(10_000, async () =>
    assert.match((await call('GET /v1/topics/_synod.audit/records?from=0')).text, /resetPartition/),
  )
})
