import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DEFAULT_GATEWAY_OPTIONS } from '../../../../src/api/http/options.ts'
import { createPools } from '../../../../src/api/service/resources/pools.ts'
import { upTo } from '../../../support/lists.ts'
import { accountOf } from '../../http/support/accounts.ts'

function setUp(count: number) {
  const pools = createPools({ ...DEFAULT_GATEWAY_OPTIONS, backlogBytesMax: 1_000 })
  const evicted: number[] = []
  const accounts = upTo(count).map((index) =>
    Object.assign(accountOf(undefined, pools), { onEvicted: () => void evicted.push(index) }),
  )
  return { backlogs: pools.backlogs, accounts, evicted }
}

test('a batch that many connections hold counts once, until the last one has dropped it', () => {
  const { backlogs, accounts, evicted } = setUp(100)
  const batch = {}
  for (const account of accounts) account.hold(batch, 500)
  for (const [index, account] of accounts.entries()) {
    assert.equal(backlogs.used, 500)
    if (index % 2 === 0) account.drop(batch)
    else account.close()
  }
  assert.deepEqual([backlogs.used, evicted], [0, []])
})

test('of one caller’s connections, the one that has held its batch longest is evicted', () => {
  const { accounts, evicted } = setUp(3)
  const batches = accounts.map(() => ({}))
  for (const index of [0, 1]) accounts[index]!.hold(batches[index]!, 300)
  accounts[0]!.drop(batches[0]!)
  for (const index of [0, 2]) accounts[index]!.hold(batches[index]!, 300)
  assert.deepEqual(evicted, [1])
})
