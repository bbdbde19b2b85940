import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { Pool, type Claim, type PoolOptions } from '../../../src/base/pools/pool.ts'
import { anonymousHolder, type Holder } from '../../../src/base/pools/holder.ts'

const key = (name: string, caller = ''): Holder => ({ group: `api-key:${name}`, caller, isAdmin: false })
const ADMIN: Holder = { group: 'key:ops', caller: '', isAdmin: true }

function openPool(loser: PoolOptions['loser'] = 'newest') {
  const pool = new Pool({ name: 'things', unit: 'things', capacity: 160, loser })
  const evicted: string[] = []
  const take = (holder: Holder, amount: number, name = holder.group): boolean =>
    pool.claim(holder, () => evicted.push(name)).take(amount)
  return { pool, evicted, take }
}

test('a caller holds at most three quarters, unless it has only one claim', () => {
  const { pool, evicted, take } = openPool()
  assert.ok(take(key('a'), 60) && take(key('a'), 60))
  assert.throws(() => pool.take(key('a'), 1), { code: 'overloaded', facts: { pool: 'things' } })
  assert.deepEqual([pool.used, evicted], [120, []])
  assert.ok(openPool().take(key('a'), 150))
  assert.ok(!openPool().take(key('a'), 151))
})

test('in a full pool, the largest holder loses its oldest claim', () => {
  const { pool, evicted, take } = openPool()
  take(key('modest'), 50)
  for (const name of ['first', 'second']) take(key('greedy'), 50, name)
  assert.ok(!take(key('greedy'), 1))
  assert.ok(take(key('new'), 1))
  assert.deepEqual([pool.used, evicted, pool.losses], [101, ['first'], { evicted: 1, refused: 1 }])
  assert.deepEqual(pool.latestLoser, key('greedy'))
})

test('with `oldest`, the largest holder replaces its own oldest claim', () => {
  const { evicted, take } = openPool('oldest')
  for (const name of ['first', 'second', 'third']) assert.ok(take(key('a'), 60, name))
  assert.deepEqual(evicted, ['first'])
})

test('a claim that can never fit evicts nothing', () => {
  const { evicted, take } = openPool()
  take(key('a'), 100)
  assert.ok(!take(key('b'), 200))
  assert.deepEqual(evicted, [])
})

test('many subjects or addresses count as one, and anonymous callers lose first', () => {
  for (const many of [(n: number) => key('many', `${n}`), (n: number) => anonymousHolder(`10.0.0.${n}`)]) {
    const { evicted, take } = openPool()
    take(key('modest'), 40)
    for (let n = 0; n < 250; n++) assert.ok(take(many(n), 1))
    assert.deepEqual([...new Set(evicted)], [many(0).group])
  }
  const { evicted, take } = openPool()
  take(key('large'), 120)
  take(anonymousHolder('10.0.0.1'), 30)
  assert.ok(take(key('new'), 1))
  assert.deepEqual(evicted, ['anonymous'])
})

test('pinned claims stay, and an administrator still finds room', () => {
  const { pool, take } = openPool()
  for (const name of ['a', 'b']) pool.take(key(name), 75, () => assert.fail()).pin()
  assert.ok(!take(key('c'), 1))
  assert.ok(take(ADMIN, 10))
})

test('a moved claim counts for its new holder', () => {
  const { pool, evicted, take } = openPool('oldest')
  pool.take(anonymousHolder('10.0.0.1'), 1, () => evicted.push('moved')).moveTo(key('a'))
  for (let n = 0; n < 300; n++) take(anonymousHolder('10.0.0.1'), 1, 'stranger')
  assert.deepEqual([...new Set(evicted)], ['stranger'])
})

test('whatever happens, the accounts add up, and a caller that holds nothing is served', () => {
  const holders = [
    key('a'),
    key('a', 'ada'),
    key('b'),
    anonymousHolder('10.0.0.1'),
    anonymousHolder('::1'),
    ADMIN,
  ]
  const step = fc.tuple(fc.constantFrom('new', 'take', 'give', 'move'), fc.nat(), fc.nat(70))
  const loser = fc.constantFrom<PoolOptions['loser']>('newest', 'oldest')
  fc.assert(
    fc.property(loser, fc.array(step, { maxLength: 200, size: 'max' }), (chosen, steps) => {
      const { pool } = openPool(chosen)
      const claims: Claim[] = []
      for (const [kind, pick, amount] of steps) {
        const holder = holders[pick % holders.length]!
        if (kind === 'new') claims.push(pool.claim(holder, () => {}))
        else if (kind === 'move') claims[amount % claims.length]?.moveTo(holder)
        else claims[pick % claims.length]?.[kind](amount)
        assert.equal(
          pool.used,
          claims.reduce((sum, claim) => sum + claim.amount, 0),
        )
        assert.ok(pool.used <= pool.capacity)
      }
      pool.take(key('newcomer'), 100).release()
      for (const claim of claims) claim.release()
      assert.equal(pool.used, 0)
    }),
  )
})
