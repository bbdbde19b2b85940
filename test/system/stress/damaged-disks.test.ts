import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DamagedDisks } from '../../stress/chaos/disk/damaged-disks.ts'

test('at most one of three replicas, or two of five, are damaged at a time', () => {
  for (const replicas of [3, 5]) {
    const damagedDisks = new DamagedDisks(replicas)
    const incidentsMax = (replicas - 1) / 2
    for (let broker = 1; broker <= replicas; broker++)
      damagedDisks.markDamaged(damagedDisks.victim(broker), 'store')
    assert.deepEqual(
      damagedDisks.incidents.map(({ broker }) => broker),
      [1, 2].slice(0, incidentsMax),
    )
    assert.throws(() => damagedDisks.markDamaged(replicas, 'store'), /too many/)
  }
})

test('a damaged disk may be damaged again, but another disk only after it has recovered', () => {
  const damagedDisks = new DamagedDisks(3)
  damagedDisks.markDamaged(2, 'old')
  const [incident] = damagedDisks.incidents
  assert.equal(damagedDisks.victim(2), 2)
  assert.equal(damagedDisks.victim(3), 2)
  damagedDisks.markDamaged(2, 'newer')
  assert.equal(
    damagedDisks.markRecovered(incident!, 'newer'),
    undefined,
    'an observation from before the second damage is ignored',
  )
  assert.equal(damagedDisks.victim(3), 2)
  const recovery = damagedDisks.markRecovered(damagedDisks.incidents[0]!, 'newest')
  assert.equal(recovery?.isReplaced, true)
  assert.equal(damagedDisks.victim(3), 3)
  assert.deepEqual(
    [damagedDisks.incidents, damagedDisks.everDamaged, damagedDisks.recoveries],
    [[], [2], [recovery]],
  )
})

test('a broker that recovers with its old store does not count as replaced', () => {
  const damagedDisks = new DamagedDisks(3)
  damagedDisks.markDamaged(1, 'store')
  assert.equal(damagedDisks.markRecovered(damagedDisks.incidents[0]!, 'store')?.isReplaced, false)
})
