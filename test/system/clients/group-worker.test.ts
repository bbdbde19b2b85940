import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WebSocket } from 'ws'
import { createSynodClient, type Receipt } from 'synod-client'
import { GROUP_MODES } from '../../../src/services/groups/port/settings.ts'
import { launchBroker } from '../../support/served-broker.ts'
import { tempDir } from '../../support/temp-dir.ts'

test('a second attempt with another output gets duplicate receipts for all partitions', async (t) => {
  const broker = await launchBroker(tempDir(t))
  t.after(() => broker.stop())
  const client = createSynodClient(broker.url, { WebSocket })
  await client.createTopic('in')
  await client.produce('in', [{}])
  for (const mode of GROUP_MODES) {
    await client.createTopic(mode, { partitions: 3 })
    await client.createTopic(`${mode}-raw`)
    const receipts: Receipt[] = []
    for await (const from of client.consume('in', { group: mode, mode })) {
      const records = [2, 1].map((partition) => ({ partition, value: from.attempt }))
      receipts.push(...(await client.produce(mode, records, { from })))
      receipts.push(
        await client.produceBytes(`${mode}-raw`, Uint8Array.of(from.attempt), { from, partition: 0 }),
      )
      if (from.attempt === 2) break
      from.fail({ delayMs: 0 })
    }
    assert.deepEqual(
      receipts.map(({ partition, duplicate }) => `${partition} ${duplicate}`),
      ['2 false', '1 false', '0 false', '2 true', '1 true', '0 true'],
    )
    assert.deepEqual(
      (await client.readPage(mode)).records.map(({ value }) => value),
      [1, 1],
    )
  }
})
