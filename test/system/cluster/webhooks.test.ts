import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { isSignedBy, startReceiver } from '../../services/webhooks/receiver.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { call, createTopic, json } from '../api.ts'

const KEYS = Array.from({ length: 20 }, (_, index) => `customer-${index}`)
const KILL_COUNT = 2
const GROUP = '/v1/topics/orders/groups/_synod.webhook.shop'

test('a webhook delivers every record, signed and in order per key, while its coordinators are killed', async (t) => {
  const cluster = await startDev(t)
  let turn = 0
  /** Tries the brokers in turn. */
  const ask = (path: string, init: RequestInit = {}) =>
    within(90_000, async () => {
      const { url } = cluster.brokers()[turn++ % 3]!
      const { status, body } = await call(url, path, { ...init, signal: AbortSignal.timeout(20_000) })
      assert.ok(status < 300, JSON.stringify(body))
      return body
    })
  const accepted = new Map(KEYS.map((key) => [key, -1]))
  const faults: string[] = []
  let [secret, acceptedCount, requestCount] = ['', 0, 0]
  const receiver = await startReceiver(t, (request, response) => {
    if (!isSignedBy(secret, request)) faults.push(`A wrong signature: ${request.body.toString()}`)
    const { key, round } = JSON.parse(request.body.toString()) as { key: string; round: number }
    const latest = accepted.get(key)!
    // The latest record may come again, but no earlier one, and none may be left out.
    if (round !== latest && round !== latest + 1) faults.push(`${key}: ${round} came after ${latest}`)
    if (++requestCount % 50 === 0) return 500
    if (round > latest) acceptedCount++
    accepted.set(key, round)
    // So that each kill meets running requests.
    return void setTimeout(() => response.end(), 10)
  })
  await createTopic(cluster.broker('1').url, 'orders', { partitions: 4 })
  const spec = { url: receiver.url, config: { retryMs: 10, leaseMs: 5_000 } }
  secret = (await ask('/v1/topics/orders/webhooks/shop', json('PUT', spec)))['secret'] as string

  const load = { isOn: true, roundCount: 0 }
  t.after(() => (load.isOn = false))
  const producing = (async () => {
    for (; load.isOn; load.roundCount++) {
      const round = load.roundCount
      const records = KEYS.map((key) => ({ key, value: { key, round } }))
      await ask(
        '/v1/topics/orders/batches',
        json('POST', { records }, { 'idempotency-key': `round-${round}` }),
      )
      // A bounded lead keeps the webhook busy, and the end of the test near.
      await within(120_000, () => assert.ok(!load.isOn || round * KEYS.length < acceptedCount + 300))
    }
  })()
  const progress = (from = acceptedCount) =>
    within(120_000, () => assert.ok(acceptedCount > from + 400, faults[0]))
  for (let kill = 0; kill < KILL_COUNT; kill++) {
    await progress()
    const { id, pid } = cluster.broker((await ask(GROUP))['coordinator'] as string)
    cluster.kill(id)
    await within(60_000, () => assert.notEqual(cluster.broker(id).pid, pid))
  }
  await progress()
  load.isOn = false
  await producing

  await within(120_000, async () => assert.equal((await ask(GROUP))['lag'], 0))
  assert.deepEqual(faults, [])
  assert.deepEqual([...new Set(accepted.values())], [load.roundCount - 1])
  for (const { id } of cluster.brokers())
    assert.ok(!readFileSync(`${cluster.folder}/broker-${id}.log`, 'utf8').includes(secret))
  t.diagnostic(
    `${acceptedCount} records took ${requestCount} requests, of which the receiver refused every 50th.`,
  )
})
