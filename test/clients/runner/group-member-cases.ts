/** The group cases about joining and leaving. */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { SHORT_LEASE_MS, type GroupScene } from './group-scene.ts'

export async function firstUse(scene: GroupScene): Promise<void> {
  await scene.createTopic(1, 2)
  const late = scene.start('work', { from: 'latest' })
  assert.equal((await scene.status()).mode, scene.mode)
  await scene.start('work', { mode: scene.isQueue ? 'ordered' : 'queue' }).ends('group-config-differs')
  await scene.produce([{ text: 'new' }])
  assert.deepEqual(await late.holds(1), ['0@2'])
  late.stop()
  late.finishAll()
  await late.ends()
  await scene.call('DELETE', '')
  const early = scene.start('work')
  early.finishAll()
  await scene.until(({ lag }) => lag === 0)
  assert.equal(early.started.length, 3)
}

export async function members(scene: GroupScene): Promise<void> {
  const ids = await scene.create(4, 60)
  const { isQueue } = scene
  const first = scene.start('work')
  const held = await first.holds(4)
  const second = scene.start('work')
  await scene.until(({ open, partitions }) =>
    isQueue ? open === 8 : partitions.some((each) => each.releaseInMs !== undefined),
  )
  // The first worker learns of the rebalance a little later, and only hands over between two records.
  for (const id of held) first.finish(id)
  await scene.until(({ partitions }) => {
    const moving = partitions.filter((each) => each.releaseInMs !== undefined)
    for (const id of first.running)
      if (moving.some(({ partition }) => id.startsWith(`${partition}@`))) first.finish(id)
    return moving.length === 0
  })
  await second.holds(isQueue ? 4 : 2)
  first.stop()
  first.finishAll()
  await first.ends()
  await second.holds(4)
  second.finishAll()
  await scene.handledOnce(ids)
}

export async function rebalance(scene: GroupScene): Promise<void> {
  const ids = await scene.create(2, 1, { leaseMs: SHORT_LEASE_MS })
  const first = scene.start('work')
  await first.holds(2)
  scene.start('work').finishAll()
  await scene.until(({ partitions }) => partitions.some((each) => each.releaseInMs !== undefined))
  await delay(SHORT_LEASE_MS * 1.3)
  first.finishAll()
  await scene.handledOnce(ids)
  await scene.until(
    (status) => status.members.filter(({ partitions }) => partitions.length === 1).length === 2,
  )
}

export async function handover(scene: GroupScene): Promise<void> {
  const ids = await scene.create(2, 1)
  const first = scene.start('work', { member: 'named' })
  await first.holds(2)
  // The status of a queue does not show that a worker is stopping. The ack shows that it has read both commands.
  if (scene.isQueue) first.stop()
  first.finish('1@0')
  await scene.until(({ lag }) => lag === 1)
  if (!scene.isQueue) {
    first.stop()
    await scene.until(({ partitions }) => partitions[1]!.owner === undefined)
  }
  const second = scene.start('work')
  second.finishAll()
  // The first worker is still busy.
  ids.push(...(await scene.produce([{ partition: 1, text: 'idle' }])))
  await scene.until(({ lag }) => lag === 1)
  first.finish('0@0')
  await first.ends()
  ids.push(...(await scene.produce([{ partition: 0, text: 'moved' }])))
  await scene.handledOnce(ids)
  assert.deepEqual(second.started, ['1@1 1', '0@1 1'])
}

export async function deadline(scene: GroupScene): Promise<void> {
  await scene.create(2, 1, { maxAttempts: 1 })
  const first = scene.start('work', { stopMs: 2_000 })
  await first.holds(2)
  first.stop()
  first.finish('1@0')
  await first.ends()
  assert.deepEqual(first.lost, ['0@0'])
  await first.warns(/0@0/)
  const second = scene.start('work')
  second.finishAll()
  await scene.until(({ lag, parked }) => lag === 0 && parked === 0)
  assert.deepEqual(second.started, ['0@0 1'])
}

export async function names(scene: GroupScene): Promise<void> {
  await scene.create(2, 1)
  const other = scene.start('work')
  other.finishAll()
  await scene.until(({ lag }) => lag === 0)
  const killed = scene.start('work', { member: 'named' })
  const ownerOf = async () => (await scene.status()).partitions.map(({ owner }) => owner)
  await scene.until(({ partitions }) => partitions.some(({ owner }) => owner === 'named'))
  const owners = await ownerOf()
  killed.signal('SIGKILL')
  const [id] = await scene.produce([{ partition: owners.indexOf('named'), text: 'a' }])
  const restarted = scene.start('work', { member: 'named' })
  assert.deepEqual(await restarted.holds(1), [id])
  assert.deepEqual(await ownerOf(), owners)
  // The older process ends once the newer one has answered a ping, and pings are rare under a long lease.
  await scene.call('PATCH', '', { config: { leaseMs: SHORT_LEASE_MS } })
  await scene.start('work', { member: 'named' }).holds(1)
  await restarted.loses(id!)
  restarted.finishAll()
  await restarted.ends('member-fenced')
}

export async function operator(scene: GroupScene): Promise<void> {
  await scene.create(1, 1, { leaseMs: SHORT_LEASE_MS })
  const worker = scene.start('work', { concurrency: 1 })
  await worker.holds(1)
  await scene.call('POST', '/seek', { to: 'earliest' })
  await worker.loses('0@0')
  await worker.warns(/0@0.*group-operator/)
  // The library does not acknowledge the record of an aborted handler, so the broker delivers it again.
  worker.finish('0@0')
  await worker.holds(1)
  await scene.call('PATCH', '', { paused: true })
  worker.finishAll()
  await scene.until(({ lag }) => lag === 0)
  await scene.produce([{ text: 'held back' }])
  await delay(500)
  assert.deepEqual(worker.started, ['0@0 1', '0@0 1'])
  await scene.call('PATCH', '', { paused: false })
  await scene.until(({ lag }) => lag === 0)
}

export async function pause(scene: GroupScene): Promise<void> {
  // A member's broker reports what the member holds with each heartbeat, and a short lease makes those frequent.
  await scene.create(1, 1, { maxAttempts: 1, leaseMs: scene.isQueue ? 120_000 : 2 * SHORT_LEASE_MS })
  const worker = scene.start('work-batch', { concurrency: 1 })
  assert.equal(await worker.nextBatch(), '0@0:1')
  // The credit that the partial batch left over brings these to the worker while its handler is busy.
  const waiting = await scene.produce([{ value: 1 }, { value: 2 }, { value: 3 }])
  await scene.until(({ running, members }) => (scene.isQueue ? running : members[0]?.running) === 4)
  await scene.call('PATCH', '', { paused: true })
  // The libraries trust for a second that the group is not paused.
  await delay(1_500)
  worker.tell('0@0', 'return')
  await scene.until(({ lag, running, members }) => lag === 3 && running + (members[0]?.running ?? 0) === 0)
  assert.equal(worker.transcript.filter((line) => line.startsWith('< batch')).length, 1)

  await scene.call('PATCH', '', { paused: false })
  assert.equal(await worker.nextBatch(), waiting.map((id) => `${id}:1`).join(' '))
  assert.deepEqual({ lost: worker.lost, warnings: worker.warnings }, { lost: [], warnings: [] })
}

export async function ended(scene: GroupScene): Promise<void> {
  await scene.create(1, 1, { leaseMs: SHORT_LEASE_MS })
  const worker = scene.start('work', { member: 'named' })
  await worker.holds(1)
  if (!scene.isQueue) assert.equal((await scene.status()).members[0]?.member, 'named')
  await scene.call('DELETE', '')
  await worker.loses('0@0')
  worker.finishAll()
  await worker.ends('group-not-found')
}

export async function deleted(scene: GroupScene): Promise<void> {
  const ids = await scene.create(1, 2)
  const line = await scene.line()
  const worker = scene.start('work', { urls: [line.url] })
  worker.finishAll()
  await scene.handledOnce(ids)
  line.cut()
  await scene.call('DELETE', '')
  line.repair()
  await worker.ends('group-not-found')
  assert.equal(worker.started.length, 2)
}
