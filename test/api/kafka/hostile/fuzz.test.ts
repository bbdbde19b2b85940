import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { KAFKA_APIS } from '../../../../src/api/kafka/apis.ts'
import { startDev } from '../../../support/dev-cluster.ts'
import { eventually } from '../../../support/eventually.ts'
import { Random } from '../../../support/random.ts'
import { WireClient } from '../support/wire-client.ts'
import { fuzz, type FuzzTarget } from './fuzzer.ts'
import { test } from '../../../support/runner/tiers.ts'

const SEED = Number(process.env['SEED'] ?? 1)
const CONNECTIONS = 21

test('no request with extreme values makes a broker fail or log an error, also after a restart @long', async (t) => {
  const first = await startDev(t, { brokers: 1 })
  const [before] = first.brokers()
  const unanswered = new Set(KAFKA_APIS.map(({ name }) => name))
  const failed: string[] = []
  const target: FuzzTarget = {
    connect: () => WireClient.connect(before!.kafka),
    elementsMax: 300,
    onResponse(name, response) {
      unanswered.delete(name)
      if (/rrorCode":-1\b/.test(JSON.stringify(response))) failed.push(name)
    },
  }
  await Promise.all(
    Array.from({ length: CONNECTIONS }, (_, at) => fuzz(target, new Random(SEED * 1_000 + at), at)),
  )
  assert.deepEqual(failed, [])
  assert.deepEqual([...unanswered], [])
  assert.equal(first.brokers()[0]!.pid, before!.pid)

  await first.killAll()
  const second = await startDev(t, { brokers: 1, folder: first.folder })
  const client = await WireClient.connect(second.brokers()[0]!.kafka)
  await eventually(async () => {
    assert.ok((await client.call('ListGroups', {})).groups.length > 0)
    assert.ok((await client.call('ListTransactions', {})).transactionStates.length > 0)
  })
  client.close()
  await second.stop()
  const lines = readFileSync(join(first.folder, 'broker-1.log'), 'utf8').split('\n')
  assert.ok(lines.some((line) => /"level":"info"/.test(line)))
  assert.deepEqual(
    lines.filter((line) => /"level":"(?:error|fatal)"/.test(line)),
    [],
  )
})
