// Copies the dead letters of a group back to its topic. An ordered group on the dead-letter topic remembers how far that got.
import { sh } from '../../../base/codec/shell-word.ts'
import type { Schemas } from 'synod-client/api'
import { itemSources, memberSources } from '../../../base/codec/json-syntax.ts'
import { unredrivenText } from '../../../base/display/group-progress.ts'
import { plural } from '../../../base/display/words.ts'
import { hasKeyIndex } from '../../../base/topic-settings.ts'
import { progressName, redriveCommand } from '../../../services/groups/port/status.ts'
import { getGroup, getTopic, groupPath, recordCount, type NamedGroup } from '../../client/calls.ts'
import { dataOf, type ClusterClient } from '../../client/cluster-client.ts'
import { isProblemWith } from '../../client/errors.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { batchRecordJson, postRecords } from '../../transfer/record-line.ts'
import { GROUP_ROUTE, print, title, type GroupRun } from './subcommands.ts'

/** The lease on fetched dead letters. If a redrive is killed, the next one must wait this long before it can fetch them again. */
const LEASE_MS = 10_000
const FETCH_QUERY = { limit: 50, wait: '1s', mode: 'ordered' } as const
const RETRY_MS = 30_000

export const REDRIVE_HELP = `
Each dead letter is appended to the topic as a new record, with its key, value and headers.
EVERY group and reader of the topic gets that record, also those that have processed the
original. They can recognize it by its header synod-from, which names TOPIC/GROUP/0@17.

On a topic that is compacted or has a key index, the copy becomes the latest value of its key.
So the command stops at a dead letter whose key has changed since, unless you pass --outdated.

You can interrupt and repeat the command: each dead letter is copied once. The group
redrive.TOPIC.GROUP of the dead-letter topic remembers the progress.`

/** A dead letter. `line` is its JSON source text, so that its value is copied exactly. */
type Letter = Schemas['LeasedRecord'] & { readonly line: string }

type Redrive = GroupRun<{ from?: string; outdated?: 'skip' | 'copy' }>

export async function redrive(run: Redrive): Promise<void> {
  const { cluster, topic, name } = run
  const from = run.from ?? (await getGroup(cluster, run)).config.deadLetterTopic
  if (from === null)
    throw new CommandError(EXIT.refused, `The ${title(run)} has no deadLetterTopic.`, {
      hint: sh`If it had one before, name that with --from. For parked records, run: synod group replay ${topic} ${name} --all`,
    })
  const progress = { topic: from, name: progressName(run) }
  await copyAll(run, progress).catch((error: unknown) => {
    if (!isProblemWith(error, 'forbidden')) throw error
    // The broker's error names only the grants that one request lacks, so list all that a redrive needs.
    const grants = `produce:${topic}, read:${from} and join:${progress.name}`
    throw new CommandError(EXIT.refused, error.message, {
      hint: `A redrive needs ${grants}. ${error.hint ?? ''}`.trim(),
    })
  })
}

async function copyAll(run: Redrive, progress: NamedGroup): Promise<void> {
  const { topic, output } = run
  const from = progress.topic
  const target = await getTopic(run.cluster, topic)
  // Each request is safe to repeat: a lost lease expires, and the topic deduplicates a dead letter that it already has.
  const cluster = run.cluster.with({
    retry: { forMs: RETRY_MS, note: output.note },
    isRepeatable: true,
  })
  const params = { path: groupPath(progress) }
  const status = () => getGroup(cluster, progress)
  await cluster.api.PUT(GROUP_ROUTE, { params, body: { config: { leaseMs: LEASE_MS } } })
  // Stop at the current end of the dead-letter topic. Records that fail again are added to it, so this could otherwise loop forever.
  const ends = (await status()).partitions.map(({ highWatermark }) => highWatermark ?? Infinity)
  const isDue = ({ partition, offset }: Pick<Letter, 'partition' | 'offset'>) =>
    offset < (ends[partition] ?? 0)
  let redriven = 0
  let skipped = 0
  let hasWaited = false
  while (
    (await status()).partitions.some(
      ({ partition, nextOffset, lag }) => lag !== 0 && isDue({ partition, offset: nextOffset }),
    )
  ) {
    const { delivery, letters, why } = await fetchLetters(cluster, progress)
    if (why === 'paused' || why === 'owned-by-members')
      throw new CommandError(
        EXIT.refused,
        `The ${title(progress)}, which remembers the progress, is ${why.replaceAll('-', ' ')}.`,
        {
          hint: sh`See: synod group show ${from} ${progress.name}`,
        },
      )
    if (delivery === undefined) {
      if (!hasWaited)
        output.note('Waiting for another redrive, or for the lease of one that was interrupted.')
      hasWaited = true
      continue
    }
    const done: string[] = []
    const settle = ({ api }: ClusterClient) =>
      api.POST(`${GROUP_ROUTE}/settle`, { params, body: { delivery, done, rest: 'released', delayMs: 0 } })
    try {
      // Copy the dead letters one at a time: the target topic detects repeated copies by their source offsets, which must ascend.
      for (const letter of letters.filter(isDue)) {
        redriven += await copyBack({ ...run, cluster }, letter, target).catch((error: unknown) => {
          if (run.outdated !== 'skip' || !isProblemWith(error, 'key-changed'))
            throw namingLetter(error, letter, run, progress)
          skipped++
          return 0
        })
        done.push(`${letter.partition}@${letter.offset}`)
      }
    } catch (error) {
      // Acknowledge what was copied and release the rest, so that the next redrive need not wait for the lease to expire.
      await settle(run.cluster).catch(() => undefined)
      throw error
    }
    await settle(cluster)
  }
  if (skipped > 0) output.note(`Skipped ${plural(skipped, 'dead letter')} whose key has changed since.`)
  print(
    run,
    { redriven },
    redriven + skipped === 0
      ? `${from} has no new dead letters of ${title(run)}.`
      : `Copied ${plural(redriven, 'dead letter')} from ${from} back to ${topic}. Every group of ${topic} gets them.`,
  )
}

function namingLetter(
  error: unknown,
  { partition, offset }: Letter,
  { topic }: GroupRun,
  progress: NamedGroup,
): unknown {
  if (isProblemWith(error, 'key-changed'))
    return new CommandError(
      EXIT.refused,
      `The key of dead letter ${partition}@${offset} has changed in ${topic} since. A copy would bring its old value back.`,
      { hint: 'Leave such dead letters out with --outdated skip, or copy them anyway with --outdated copy.' },
    )
  const skip = sh`synod group seek ${progress.topic} ${progress.name} --to ${partition}@${offset + 1}`
  if (isProblemWith(error, 'schema-mismatch'))
    return new CommandError(EXIT.refused, `Dead letter ${partition}@${offset} is refused. ${error.message}`, {
      hint: `Change the schema, or skip it: ${skip}`,
    })
  // The header `synod-from` can make a letter too large for the topic that it came from.
  if (!isProblemWith(error, 'record-too-large')) return error
  return new CommandError(
    EXIT.refused,
    `Dead letter ${partition}@${offset} is too large for ${topic}. ${error.message}`,
    {
      hint: `Raise maxRecordBytes with \`synod topic set\`, or skip it: ${skip}`,
    },
  )
}

/** Where the failed records of a group go, and how many await a redrive, if the caller may know that. */
export async function deadLetterText(run: GroupRun, from: string): Promise<string> {
  const count = await getGroup(run.cluster, { topic: from, name: progressName(run) })
    .then(({ lag, unknownPartitions }) => (unknownPartitions === 0 ? lag : undefined))
    .catch(async (error: unknown) => {
      if (!isProblemWith(error, 'group-not-found')) return undefined
      return getTopic(run.cluster, from).then(recordCount, () => undefined)
    })
  return [
    `Dead letters go to ${from}.${count === undefined ? '' : ` ${unredrivenText(count)}`}`,
    sh`  To read them: synod tail ${from} --from earliest`,
    `  To copy them back: ${redriveCommand(run)}`,
  ].join('\n')
}

async function fetchLetters({ api }: ClusterClient, progress: NamedGroup) {
  const params = { path: groupPath(progress), query: FETCH_QUERY }
  const text = await dataOf(api.POST(`${GROUP_ROUTE}/fetch`, { params, parseAs: 'text' }))
  const { delivery, why, records } = JSON.parse(text) as Schemas['Fetched']
  const lines = itemSources(memberSources(text).get('records') ?? '[]')
  return {
    delivery,
    why,
    letters: records.map((record, index): Letter => ({ ...record, line: lines[index]! })),
  }
}

/** Copies a dead letter back to its topic. Returns 1, or 0 if it belongs to another group or was copied before. */
async function copyBack(
  { cluster, topic, name, outdated }: Redrive,
  letter: Letter,
  { partitions, config }: Schemas['Topic'],
): Promise<number> {
  const { 'synod-attempts': _attempts, 'synod-reason': _reason, ...headers } = letter.headers ?? {}
  const [, origin, partition, offset] = /^(.+)\/(\d+)@(\d+)$/.exec(headers['synod-from'] ?? '') ?? []
  if (origin !== `${topic}/${name}`) return 0
  const members = memberSources(letter.line).set('headers', JSON.stringify(headers))
  const isGuarded =
    hasKeyIndex(config) && outdated !== 'copy' && (letter.key ?? letter.keyBase64) !== undefined
  // Use the original record's partition, so that a retry reaches the same one even if partitions were added meanwhile.
  const record = batchRecordJson(
    members,
    Number(partition) % partitions.length,
    isGuarded ? Number(offset) : undefined,
  )
  const [receipt] = await postRecords(cluster, topic, [record], {
    'producer-id': letter.source,
    'producer-epoch': String(letter.fence),
    'producer-seq': String(letter.offset),
    'producer-gaps': 'true',
  })
  return receipt!.duplicate ? 0 : 1
}
