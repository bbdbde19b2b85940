import { GROUP_MODES, type GroupMode } from '../../../src/services/groups/port/settings.ts'
import { explain, runCases, type CaseResult } from './cases.ts'
import { ConformanceCluster } from './conformance-cluster.ts'
import * as failures from './group-failure-cases.ts'
import * as handlers from './group-handler-cases.ts'
import * as members from './group-member-cases.ts'
import { GroupScene, type GroupCase } from './group-scene.ts'
import * as transactions from './group-transaction-cases.ts'
import type { Language } from './languages.ts'
import { projection } from './projection-case.ts'
import { slowLink, vanishedHost } from './silence-cases.ts'

/** Without a mode, a case runs in both. */
type Entry = readonly [name: string, run: GroupCase, mode?: GroupMode]

/** Most of them wait for leases, so several run at once. The slowest come first. */
const CASES: readonly Entry[] = [
  ['group-vanished-host', vanishedHost, 'ordered'],
  ['group-slow-link', slowLink, 'queue'],
  ['group-frozen', failures.frozen],
  ['group-transact-lost', transactions.lostInput],
  ['group-transact-unsent', transactions.unsentInput],
  ['group-transact-forgotten', transactions.forgottenInput],
  ['group-late', failures.late],
  ['group-crash', failures.crash],
  ['group-slow', handlers.slowPartition, 'ordered'],
  ['group-projection', projection, 'ordered'],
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
  ['group-transact', transactions.ackedInput],
  ['group-transact-unconfirmed', transactions.unconfirmedInput],
  ['group-transact-rejected', transactions.rejectedInput],
  ['group-pause', members.pause],
  ['group-failed-batch', handlers.failedBatch],
  ['group-postpone', handlers.postpone],
  ['group-loop', handlers.loop],
  ['group-manual', handlers.manual],
  ['group-poison', handlers.poison],
  ['group-permanent', handlers.permanent],
  ['group-reasons', handlers.reasons, 'queue'],
  ['group-batch-loop', handlers.batchLoop],
  ['group-keys', handlers.keyOrder, 'queue'],
  ['group-acks', handlers.combinedAcks, 'queue'],
  ['group-first-use', members.firstUse],
  ['group-members', members.members],
  ['group-handover', members.handover],
  ['group-ended', members.ended],
  ['group-deleted', members.deleted],
]
const AT_ONCE = 5

/**
 * Runs those group cases of clients/CONFORMANCE.md whose names match, for one language after the other. The languages share a
 * cluster, because new brokers would spend much of their time on compiling their code.
 */
export async function runGroupCases(
  languages: AsyncIterable<Language>,
  folder: string,
  onCase: (language: Language, result: CaseResult) => void,
  only: RegExp,
): Promise<void> {
  const cluster = await ConformanceCluster.start(folder)
  const run = (language: Language, entries: readonly Entry[]): Promise<void> => {
    const cases = entries
      .filter(([name]) => only.test(name))
      .map(([name, groupCase, mode]) => ({
        name,
        async run() {
          const scenes = (mode === undefined ? GROUP_MODES : [mode]).map(
            (each) => new GroupScene(language, cluster.urls, name, each),
          )
          return (await Promise.all(scenes.map((scene) => failureOf(groupCase, scene)))).join('')
        },
      }))
    return runCases(cases, AT_ONCE, (result) => onCase(language, result))
  }
  try {
    const tested: Language[] = []
    for await (const language of languages) {
      tested.push(language)
      await run(language, CASES)
    }
    // These stop brokers, so each needs the cluster for itself. All languages go through it together.
    const sceneCount = tested.length * GROUP_MODES.length
    const outages: Entry[] = [
      ['group-outage', failures.outage(cluster, sceneCount)],
      ['group-failover', failures.failover(cluster, sceneCount)],
    ]
    for (const outage of outages) await Promise.all(tested.map((language) => run(language, [outage])))
  } finally {
    await cluster.stop()
  }
}

async function failureOf(groupCase: GroupCase, scene: GroupScene): Promise<string> {
  try {
    await groupCase(scene)
    return ''
  } catch (error) {
    return explain(`${scene.mode}: ${String(error)}`, scene.workers)
  } finally {
    scene.close()
  }
}
