import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { GROUP_MODES } from '../../../src/types/group-settings.ts'
import type { CaseResult } from './cases.ts'
import type { ConformanceCluster } from './conformance-cluster.ts'
import { GroupScene } from './group-scene.ts'

/** The shortest lease that a group can have. */
const LEASE_MS = 5_000

type GroupCase = (scene: GroupScene) => Promise<void>

/** Runs the group cases of clients/CONFORMANCE.md, each in both modes. The first broker is down afterwards. */
export async function runGroupCases(
  program: string,
  cluster: ConformanceCluster,
  onCase: (result: CaseResult) => void,
): Promise<CaseResult[]> {
  const results: CaseResult[] = []
  const run = async (name: string, groupCase: GroupCase): Promise<void> => {
    const startMs = performance.now()
    const scenes = GROUP_MODES.map((mode) => new GroupScene(program, cluster.urls, name, mode))
    const detail = (await Promise.all(scenes.map((scene) => failureOf(groupCase, scene)))).join('')
    const result = { name, isPassed: detail === '', detail, tookMs: performance.now() - startMs }
    results.push(result)
    onCase(result)
  }
  await cluster.startAll()
  await run('group-loop', loop)
  // These two mostly wait for leases.
  const slow = [run('group-extend', extend), run('group-frozen', frozen)]
  await run('group-manual', manual)
  await run('group-members', members)
  await run('group-poison', poison)
  await run('group-ended', ended)
  await Promise.all(slow)
  await run('group-failover', failover(cluster))
  return results
}

async function failureOf(groupCase: GroupCase, scene: GroupScene): Promise<string> {
  try {
    await groupCase(scene)
    return ''
  } catch (error) {
    const transcripts = scene.workers.map(({ transcript }, index) => `\n  worker ${index + 1}: ${transcript.slice(-40).join(' | ')}`)
    return `\n${scene.mode}: ${String(error)}${transcripts.join('')}`
  } finally {
    for (const worker of scene.workers) worker.signal('SIGKILL')
  }
}

async function loop(scene: GroupScene): Promise<void> {
  await scene.create(1, 3)
  const first = scene.start('loop')
  await first.holds(1)
  first.finish('0@0')
  await first.holds(1)
  first.finish('0@1', 'throw')
  await first.ends('error')
  assert.equal((await scene.status()).lag, 2)
  const second = scene.start('loop')
  second.finishAll()
  await scene.until(({ lag }) => lag === 0)
  assert.deepEqual(second.started.toSorted(), [scene.mode === 'queue' ? '0@1 2' : '0@1 1', '0@2 1'])
  await scene.call('POST', '/seek', { to: 'earliest' })
  await scene.until(({ lag }) => lag === 0 && second.started.length === 5)
  second.stop()
  await second.ends()
}

async function manual(scene: GroupScene): Promise<void> {
  await scene.create(2, 1)
  const worker = scene.start('manual')
  for (const ending of ['release', 'fail', 'done'] as const) {
    await worker.holds(2)
    worker.finish('0@0', ending)
  }
  await scene.until(({ lag }) => lag === 1)
  assert.deepEqual(worker.started.toSorted(), ['0@0 1', '0@0 1', '0@0 2', '1@0 1'])
}

async function members(scene: GroupScene): Promise<void> {
  const ids = await scene.create(4, 60)
  const isQueue = scene.mode === 'queue'
  const first = scene.start('work')
  const held = await first.holds(4)
  const second = scene.start('work')
  await scene.until(({ open, partitions }) => (isQueue ? open === 8 : partitions.some((each) => each.releaseInMs !== undefined)))
  // The first worker learns of the rebalance a little later, and only hands over between two records.
  for (const id of held) first.finish(id)
  await scene.until(({ partitions }) => {
    const moving = partitions.filter((each) => each.releaseInMs !== undefined)
    for (const id of first.running) if (moving.some(({ partition }) => id.startsWith(`${partition}@`))) first.finish(id)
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

async function poison(scene: GroupScene): Promise<void> {
  await scene.create(1, 4, { attemptsMax: 3 })
  const worker = scene.start('work')
  worker.finishAll((id) => (id === '0@1' ? 'throw' : 'return'))
  await scene.until(({ lag, parked }) => lag === 0 && parked === 1)
  const started = scene.mode === 'queue' ? worker.started.toSorted() : worker.started
  assert.deepEqual(started, ['0@0 1', '0@1 1', '0@1 2', '0@1 3', '0@2 1', '0@3 1'])
  assert.match(JSON.stringify(await scene.call('GET', '/parked')), /"reason":"[^"]*boom/)
}

async function extend(scene: GroupScene): Promise<void> {
  const ids = await scene.create(1, 2, { leaseMs: LEASE_MS })
  const worker = scene.start('loop')
  await worker.holds(1)
  worker.stop()
  await delay(LEASE_MS * 1.2)
  const { open, members: joined } = await scene.status()
  assert.equal(scene.mode === 'queue' ? open : joined.length, 1)
  worker.finish('0@0')
  await worker.ends()
  assert.equal((await scene.status()).lag, 1)
  scene.start('loop').finishAll()
  await scene.handledOnce(ids)
}

async function frozen(scene: GroupScene): Promise<void> {
  await scene.createOutput()
  await scene.create(2, 1, { leaseMs: LEASE_MS })
  const first = scene.start('work')
  await first.holds(2)
  assert.deepEqual([await first.produce('0@0'), await first.produce('0@0')], ['stored', 'refused'])
  first.signal('SIGSTOP')
  const second = scene.start('work')
  await second.holds(2)
  assert.deepEqual([await second.produce('0@0'), await second.produce('1@0')], ['duplicate', 'stored'])
  first.signal('SIGCONT')
  await first.loses('0@0')
  await first.loses('1@0')
  assert.notEqual(await first.produce('1@0'), 'stored')
  for (const worker of scene.workers) worker.finishAll()
  await scene.until(({ lag }) => lag === 0)
  assert.deepEqual(await scene.outputs(), ['0@0', '1@0'])
}

async function ended(scene: GroupScene): Promise<void> {
  await scene.create(1, 1)
  const worker = scene.start('work', 'named')
  await worker.holds(1)
  if (scene.mode === 'ordered') assert.equal((await scene.status()).members[0]?.member, 'named')
  await scene.call('DELETE', '')
  await worker.loses('0@0')
  worker.finishAll()
  await worker.ends('group-not-found')
}

function failover(cluster: ConformanceCluster): GroupCase {
  const ready = new Set<GroupScene>()
  return async (scene) => {
    const ids = await scene.create(4, 10)
    const worker = scene.start('work')
    const held = await worker.holds(4)
    // A lease that the dying broker took for a free handler would cost its record an attempt.
    await scene.call('PATCH', '', { paused: true })
    ready.add(scene)
    await scene.until(() => ready.size === GROUP_MODES.length)
    // The frozen broker swallows the acks of two records. The other two outlive the connection.
    cluster.freezeFirst()
    for (const id of held.slice(2)) worker.finish(id)
    await delay(200)
    await cluster.killFirst()
    await scene.until(({ lag }) => lag === ids.length - 2)
    await scene.call('PATCH', '', { paused: false })
    worker.finishAll()
    await scene.handledOnce(ids)
  }
}
