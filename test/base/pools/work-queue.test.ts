import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WorkQueue } from '../../../src/base/pools/work-queue.ts'
import { anonymousHolder } from '../../../src/base/pools/holder.ts'
import { VirtualClock } from '../../support/virtual-clock.ts'

const openQueue = () => new WorkQueue({ name: 'jobs', unit: 'places', capacity: 16, runningMax: 1 })

test('callers take turns, and the largest one loses its place in a full queue', async () => {
  const queue = openQueue()
  const started: string[] = []
  const run = (caller: string) =>
    queue.run(anonymousHolder(caller), async () => void started.push(caller)).catch(() => `${caller} lost`)
  const outcomes = await Promise.all(`${'a'.repeat(14)}bbbc`.split('').map(run))
  assert.equal(started.join(''), `aabcabab${'a'.repeat(8)}`)
  assert.deepEqual(outcomes.filter(Boolean), ['a lost', 'a lost'])
  assert.equal(queue.pool.used, 0)
})

test('a job that has waited too long does not start', async () => {
  const [queue, clock] = [openQueue(), new VirtualClock()]
  void queue.run(anonymousHolder('a'), () => new Promise(() => {}))
  const late = queue.run(anonymousHolder('b'), () => assert.fail(), {
    clock,
    ms: 10,
    error: () => new Error('late'),
  })
  clock.advance(10)
  await assert.rejects(late, /late/)
  assert.equal(queue.pool.used, 0)
})
