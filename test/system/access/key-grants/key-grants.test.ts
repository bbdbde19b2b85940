import { test } from 'node:test'
import { testProducing } from './producing.ts'
import { startShop } from './shop.ts'

test('grants for record keys, on real brokers', async (t) => {
  const shop = await startShop(t)
  await testProducing(t, shop)
})
