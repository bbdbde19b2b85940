import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { ATTACKS } from './attacks.ts'
import { Siege } from './siege.ts'
import { assertUnharmed } from './support.ts'

/** These pools are too large to fill here. Their rules have tests of their own, and `npm run bench -- hostile` fills them. */
const LARGE_POOLS = ['public-connections', 'internal-connections', 'waiting-sessions']
/** Together they hold well over each pool. The slowest to fill is `backlogs`, because the kernel first takes megabytes for each. */
const ATTACKERS = 54

test('while attackers fill a pool, a modest key, a probe and an administrator are served', async (t) => {
  const cluster = await startDev(t, { brokers: 1, args: ['--memory', '128MiB'] })
  const before = cluster.brokers()
  const siege = await Siege.prepare(cluster)
  t.after(() => siege.lift())
  const lossesIn = async (pool: string) =>
    (await siege.pools('evictions_total')).get(pool)! + (await siege.pools('refusals_total')).get(pool)!

  for (const [name, attack] of Object.entries(ATTACKS).filter(([, { pool }]) => !LARGE_POOLS.includes(pool)))
    await t.test(`each attacker ${name}`, async () => {
      try {
        const earlier = await lossesIn(attack.pool)
        for (let count = 0; count < ATTACKERS; count++) siege.add(attack)
        await within(180_000, async () =>
          assert.ok((await lossesIn(attack.pool)) > earlier, 'the pool fills up'),
        )
        for (const request of Object.values(siege.modestRequests())) await request()
      } finally {
        siege.lift()
      }
      await within(60_000, async () => assert.equal((await siege.pools('used')).get(attack.pool), 0))
    })

  await t.test('the log names a caller that lost, and the manual lists every pool', async () => {
    assert.match(
      readFileSync(join(cluster.folder, 'broker-1.log'), 'utf8'),
      /of API key \w+ has used up its share of the pool 'bodies'/,
    )
    const manual = readFileSync('docs/reference/limits.md', 'utf8')
    const pools = [...(await siege.pools('capacity')).keys()].map((pool) => pool.replace(/\d+$/, 'N'))
    assert.deepEqual(
      pools.filter((pool) => !manual.includes(`\`${pool}\``)),
      [],
    )
  })
  await assertUnharmed(cluster, before)
})
