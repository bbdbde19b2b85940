import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { DEFERRED_MS_MAX } from '../../../../src/services/groups/port/settings.ts'
import type { Settlement } from '../../../../src/services/groups/port/groups.ts'
import { test } from '../../../support/runner/tiers.ts'
import { all, groupScene, valuesOf } from './scene.ts'

const AT_ONCE = { withinMs: DEFERRED_MS_MAX - 1 }

/** A worker holds the record 'a'. Its next fetch will have the id 'next'. */
async function holding(t: TestContext, options?: Parameters<typeof groupScene>[1]) {
  const scene = await groupScene(t, options)
  await scene.produce('a')
  const done = { ...all(await scene.fetch(), 'done'), idleUntil: 'next' }
  const entries: string[] = []
  for (const { leadership } of scene.cluster.services(scene.coordinator()).coordinators.all())
    leadership.events.on('applied', ({ commands }) =>
      entries.push(commands.map(({ kind }) => kind).join(' ')),
    )
  const ack = (more: Partial<Settlement> = {}, at?: number) =>
    scene.groups(at).settle(scene.ref, { ...done, ...more })
  return { ...scene, entries, ack }
}

test("an idle worker's ack shares the entry of the next lease, and is not confirmed before", async (t) => {
  const { cluster, startFetch, produce, ack, entries } = await holding(t)
  const next = startFetch({ followUp: 'next' })
  const entriesAtConfirmation = ack().then(() => [...entries])
  await cluster.pass(5)
  await produce('b')
  assert.equal(valuesOf(await cluster.finish(next)), 'b')
  assert.deepEqual(await cluster.finish(entriesAtConfirmation), ['settle lease'])
})

test('a deferred ack gets its own entry if no command follows @long', async (t) => {
  const { cluster, ack, entries } = await holding(t)
  const acking = ack()
  await cluster.pass(AT_ONCE.withinMs)
  assert.deepEqual(entries, [])
  assert.equal((await cluster.finish(acking, AT_ONCE)).settled, 1)
})

for (const options of [
  { mode: 'ordered' },
  { group: { order: 'key' } },
  { group: { maxConcurrency: 1 } },
  { group: { maxOpen: 1 } },
] as const)
  test(`an ack that other records may need is not deferred: ${JSON.stringify(options)} @long`, async (t) => {
    const { cluster, ack } = await holding(t, options)
    await cluster.finish(ack(), AT_ONCE)
  })

const RECORD = [{ partition: 0, offset: 0 }]
for (const more of [
  { idleUntil: undefined },
  { failed: RECORD },
  { released: RECORD },
  { rest: { as: 'abandoned' } },
  { extend: true },
] as const)
  test(`only a plain ack of an idle worker is deferred: ${Object.keys(more)[0]} @long`, async (t) => {
    const { cluster, ack } = await holding(t)
    await cluster.finish(ack(more), AT_ONCE)
  })

test('an ack is not deferred near the end of its lease @long', async (t) => {
  const { cluster, ack } = await holding(t)
  await cluster.pass(4_200)
  await cluster.finish(ack(), AT_ONCE)
})

test("an ack is not deferred once the worker's next fetch has records @long", async (t) => {
  const { cluster, produce, fetch, ack } = await holding(t)
  await produce('b')
  await fetch({ followUp: 'next' })
  await cluster.finish(ack(), AT_ONCE)
})

for (const [what, followUp, maxConcurrency] of [
  ["is the worker's own", 'next', null],
  ['takes the last place', 'other', 2],
] as const)
  test(`an ack does not wait behind an undecided lease that ${what} @long`, async (t) => {
    const { cluster, produce, fetch, ack, shard, coordinator, entries } = await holding(t, {
      group: { maxConcurrency },
    })
    await produce('b')
    const propose = shard().propose.bind(shard())
    let acking: Promise<unknown> | undefined
    shard().propose = (...proposal) => {
      acking ??= ack({}, coordinator())
      return propose(...proposal)
    }
    await fetch({ followUp })
    await cluster.finish(acking!, { withinMs: DEFERRED_MS_MAX / 2 })
    assert.equal(entries.join(' '), 'lease settle')
  })
