import { GROUP_MODES, type GroupMode } from '../../../src/services/groups/port/settings.ts'
import type { CaseResult } from './cases.ts'
import type { ConformanceCluster } from './conformance-cluster.ts'
import * as failures from './group-failure-cases.ts'
import * as handlers from './group-handler-cases.ts'
import * as members from './group-member-cases.ts'
import { GroupScene, type GroupCase } from './group-scene.ts'
import { projection } from './projection-case.ts'

/** Without a mode, a case runs in both. */
type Entry = readonly [name: string, run: GroupCase, mode?: GroupMode]

/** These mostly wait for leases, so several run at once. */
const WAITING: readonly Entry[] = [
  ['group-frozen', failures.frozen],
  ['group-late', failures.late],
  ['group-crash', failures.crash],
  ['group-stall', failures.stall],
  ['group-blocked', failures.blocked],
  ['group-busy', failures.busy],
  ['group-extend', failures.extend],
  ['group-rebalance', members.rebalance, 'ordered'],
  ['group-collect', handlers.collect],
  ['group-names', members.names, 'ordered'],
  ['group-timeout', handlers.timeLimit],
  ['group-deadline', members.deadline],
  ['group-limits', handlers.limits, 'queue'],
  ['group-operator', members.operator],
  ['group-batches', handlers.batches],
  ['group-failed-batch', handlers.failedBatch],
  ['group-postpone', handlers.postpone],
]
const WAITING_AT_ONCE = 4

const QUICK: readonly Entry[] = [
  ['group-loop', handlers.loop],
  ['group-manual', handlers.manual],
  ['group-poison', handlers.poison],
  ['group-permanent', handlers.permanent],
  ['group-reasons', handlers.reasons, 'queue'],
  ['group-batch-loop', handlers.batchLoop],
  ['group-keys', handlers.keyOrder, 'queue'],
  ['group-slow', handlers.slowPartition, 'ordered'],
  ['group-first-use', members.firstUse],
  ['group-members', members.members],
  ['group-handover', members.handover],
  ['group-ended', members.ended],
  ['group-deleted', members.deleted],
  ['group-projection', projection, 'ordered'],
]

/** Runs the group cases of clients/CONFORMANCE.md, or those whose names match. The first broker is down afterwards. */
export async function runGroupCases(
  program: string,
  cluster: ConformanceCluster,
  onCase: (result: CaseResult) => void,
  only: RegExp,
): Promise<CaseResult[]> {
  const results: CaseResult[] = []
  const runAll = async (entries: Iterable<Entry>): Promise<void> => {
    for (const [name, groupCase, mode] of entries) {
      if (!only.test(name)) continue
      const startMs = performance.now()
      const scenes = (mode === undefined ? GROUP_MODES : [mode]).map((each) => new GroupScene(program, cluster.urls, name, each))
      const detail = (await Promise.all(scenes.map((scene) => failureOf(groupCase, scene)))).join('')
      const result = { name, isPassed: detail === '', detail, tookMs: performance.now() - startMs }
      results.push(result)
      onCase(result)
    }
  }
  await cluster.startAll()
  const waiting = WAITING.values()
  await Promise.all([runAll(QUICK), ...Array.from({ length: WAITING_AT_ONCE }, () => runAll(waiting))])
  await runAll([
    ['group-outage', failures.outage(cluster)],
    ['group-failover', failures.failover(cluster)],
  ])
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
    scene.close()
  }
}
