import { test } from 'node:test'
import { testProducing } from './producing.ts'
import { testReading } from './reading.ts'
import { testScheduling } from './scheduling.ts'
import { startShop } from './shop.ts'
import { testEverything } from './sweep.ts'

test('grants for record keys, on real brokers', async (t) => {
  const shop = await startShop(t)
  await testProducing(t, shop)
  await testReading(t, shop)
  await testScheduling(t, shop)
  await testEverything(t, shop)
})
