// `synod archive rebuild`, which gets the archive going again after its files were lost.
import type { Schemas } from 'synod-client/internal/tools-api'
import { plural, withCommas } from '../../base/display/words.ts'
import { totalOf } from '../backup/format.ts'
import { getTopic, listTopicNames, whichCluster } from '../client/calls.ts'
import { dataOf, type ClusterClient } from '../client/cluster-client.ts'
import { confirmationNeeded } from '../client/deletions.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { printable, table } from '../process/text.ts'
import type { ClientOptions } from './options.ts'

/** A broker takes up to two minutes to download or rewrite a file. */
export const TRANSFER_TIMEOUT_MS = 130_000
const MAYBE_NOT_LOST =
  'If the folder is merely unmounted, or you have a copy of the files, bring them back instead. '
const RESUME =
  'Deletions are paused, in case the old files turn up. When the rebuild is finished: synod archive resume'

export interface RebuildOptions extends ClientOptions {
  readonly giveUp?: boolean
  readonly yes?: boolean
}

type Mode = Schemas['FileRebuild']['mode']
interface Place {
  readonly topic: string
  readonly partition: number
}
type Outcome = Place & Omit<Schemas['RebuiltFiles'], 'isDone'> & { readonly problem?: string }

/** Marking the target and giving records up take separate runs, so that no single command can mistake an unmounted folder for a loss. */
export async function rebuildArchive(options: RebuildOptions, output: Output): Promise<void> {
  const { cluster, giveUp = false, yes = false } = options
  const archive = await dataOf(cluster.api.GET('/v1/archive'))
  if (!archive.inUse) throw new CommandError(EXIT.refused, 'No topic has an archive.')
  const isMarked = archive.brokers.some(({ problem }) => problem === undefined)
  const topics: Schemas['Topic'][] = []
  for (const name of await listTopicNames(cluster)) {
    const topic = await getTopic(cluster, name)
    if (topic.config.archive) topics.push(topic)
  }
  if (!isMarked && (giveUp || !yes)) throw await unconfirmedMarking(cluster, archive, topics)
  if (!isMarked) await dataOf(cluster.api.POST('/v1/archive/mark'))

  const places = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partition }) => ({ topic: name, partition })),
  )
  let outcomes = await rebuildAll(cluster, places, 'check')
  const changes = yes && totalOf(outcomes, 'missingCount') > 0
  if (changes) {
    await dataOf(cluster.api.PATCH('/v1/archive', { body: { deletionsPaused: true } }))
    outcomes = await rebuildAll(cluster, outcomes, giveUp ? 'give-up' : 'rewrite')
  }
  output.line(options.json === true ? JSON.stringify({ partitions: outcomes }) : outcomesText(outcomes))
  if (changes && giveUp) output.note(`Gave up ${plural(totalOf(outcomes, 'lostCount'), 'offset')}.`)
  if (changes || !isMarked) output.note(RESUME)
  if (outcomes.length > 0) await requireFinished(options, outcomes)
}

/** Throws an error that says what is left to do, if anything is. */
async function requireFinished({ cluster, giveUp, yes }: RebuildOptions, outcomes: readonly Outcome[]) {
  const failed = outcomes.filter(({ problem }) => problem !== undefined)
  if (failed.length > 0) {
    const { topic, partition, problem } = failed[0]!
    const message = `The rebuild has failed for ${plural(failed.length, 'partition')}. ${topic}/${partition}: ${problem}`
    throw new CommandError(EXIT.refused, message, { hint: 'Remove the cause, and repeat the command.' })
  }
  const lostCount = totalOf(outcomes, 'lostCount')
  const lost = `the records at ${plural(lostCount, 'offset')}`
  if (yes !== true && giveUp === true)
    throw await confirmationNeeded(cluster, `give up ${lost}`, [], MAYBE_NOT_LOST)
  if (yes !== true)
    throw new CommandError(
      EXIT.usage,
      'This would write those files again whose records are all on the disks.',
      {
        hint: 'Nothing has changed. To confirm, repeat the command with --yes.',
      },
    )
  if (giveUp !== true && lostCount > 0)
    throw new CommandError(
      EXIT.refused,
      `New records are archived again, but ${lost} were only in the missing files. Readers stop there, and newer records may stay on the disks.`,
      { hint: `${MAYBE_NOT_LOST}To give them up permanently: synod archive rebuild --give-up` },
    )
}

async function unconfirmedMarking(
  cluster: ClusterClient,
  { brokers }: Schemas['Archive'],
  topics: readonly Schemas['Topic'][],
): Promise<CommandError> {
  const losses = topics.map(({ name, partitions }) => {
    const count = partitions.reduce(
      (total, { archive, logStart }) => total + (archive?.localFrom ?? NaN) - (logStart ?? NaN),
      0,
    )
    return `${name} has ${Number.isNaN(count) ? 'an unknown number of offsets' : plural(count, 'offset')} only in the old files.`
  })
  const target = printable(brokers.find((each) => each.target)?.target ?? 'their target')
  const question = `In ${await whichCluster(cluster)}, no broker finds the archive. This would start it again at ${target}, and give up no record yet.`
  return new CommandError(EXIT.usage, [question, ...losses].join('\n  '), {
    hint: `Nothing has changed. ${MAYBE_NOT_LOST}To confirm: synod archive rebuild --yes`,
  })
}

/** Returns the partitions that had missing files, or have failed. One that fails does not stop the others. */
async function rebuildAll(cluster: ClusterClient, places: readonly Place[], mode: Mode): Promise<Outcome[]> {
  const { api } = cluster.with({ tryMs: TRANSFER_TIMEOUT_MS })
  const outcomes: Outcome[] = []
  for (const { topic, partition } of places) {
    const request = { params: { path: { topic, partition } }, body: { mode } }
    const steps: Schemas['RebuiltFiles'][] = []
    let failure: { problem: string } | undefined
    try {
      while (steps.at(-1)?.isDone !== true)
        steps.push(await dataOf(api.POST('/v1/topics/{topic}/partitions/{partition}/rebuild', request)))
    } catch (error) {
      if (!(error instanceof CommandError)) throw error
      failure = { problem: error.message }
    }
    const { missingCount = 0, lostCount = 0 } = steps[0] ?? {}
    const rewrittenCount = totalOf(steps, 'rewrittenCount')
    if (missingCount > 0 || failure !== undefined)
      outcomes.push({ topic, partition, missingCount, lostCount, rewrittenCount, ...failure })
  }
  return outcomes
}

function outcomesText(outcomes: readonly Outcome[]): string {
  if (outcomes.length === 0) return 'The archive has all files that the topics list.'
  const rows = outcomes.map(({ topic, partition, missingCount, rewrittenCount, lostCount, problem }) => [
    `${topic}/${partition}`,
    ...[missingCount, rewrittenCount, lostCount].map((count) =>
      problem === undefined ? withCommas(count) : '?',
    ),
  ])
  return table(['partition', 'missing files', 'written again', 'lost offsets'], rows)
}
