// Copies the dead letters of a group back to its topic. An ordered group on the dead-letter topic remembers how far that got.
import { progressName, redriveCommand, unredrivenText } from '../../../services/groups/port/status.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { call, callJson, NoResponseError, ProblemError } from '../../client/errors.ts'
import { itemSources, memberSources } from '../../../base/codec/json-syntax.ts'
import { countText } from '../../process/output.ts'
import { retryFor } from '../../client/patience.ts'
import { getTopic, recordCount } from '../../client/calls.ts'
import { recordOfLine } from '../../transfer/record-line.ts'
import { sendRecords } from '../../transfer/send-chunk.ts'
import { groupPath, type GroupName, type GroupStatusJson } from '../../group/group-api.ts'
import { print, title, type Run } from './subcommands.ts'

/** After an interruption, the next run waits this long for the records that were leased. */
const LEASE_MS = 10_000
const FETCH_QUERY = 'limit=50&wait=1s&mode=ordered'
const RETRY_SECONDS = 30
const CONTENT_FIELDS = [
  'key',
  'keyBase64',
  'value',
  'text',
  'base64',
  'contentType',
  'headersBase64',
  'timestamp',
]

export const REDRIVE_HELP = `
Each dead letter is appended to the topic as a new record, with its key, value and headers.
EVERY group and reader of the topic gets that record, also those that have processed the
original. They can recognize it by its header synod-from, which names TOPIC/GROUP/0@17.

You can interrupt and repeat the command: each dead letter is copied once. The group
redrive.TOPIC.GROUP of the dead-letter topic remembers the progress.`

interface Letter {
  readonly partition: number
  readonly offset: number
  readonly source: string
  readonly fence: number
  readonly headers?: Readonly<Record<string, string>>
  /** The record's JSON, so that its value stays exact. */
  readonly line: string
}

export async function redrive(run: Run<{ from?: string }>): Promise<void> {
  const { url, topic, name } = run
  const from = run.from ?? (await callJson<GroupStatusJson>(url, groupPath(run))).config.deadLetterTopic
  if (from === null)
    throw new CommandError(EXIT.refused, `The ${title(run)} has no deadLetterTopic.`, {
      hint: `If it had one before, name that with --from. For parked records, run: synod group replay ${topic} ${name} --all`,
    })
  const progress = { topic: from, name: progressName(run) }
  await copyAll(run, progress).catch((error: unknown) => {
    if (!(error instanceof ProblemError) || error.problem.code !== 'forbidden') throw error
    // The broker names only what one request lacks.
    const grants = `produce:${topic}, read:${from} and join:${progress.name}`
    throw new CommandError(EXIT.refused, error.message, {
      hint: `A redrive needs ${grants}. ${error.hint ?? ''}`.trim(),
    })
  })
}

async function copyAll(run: Run, progress: GroupName): Promise<void> {
  const { url, topic, output } = run
  const from = progress.topic
  const retrying = <Result>(attempt: () => Promise<Result>) => retryFor(RETRY_SECONDS, output, attempt)
  const status = () => retrying(() => callJson<GroupStatusJson>(url, groupPath(progress)))
  const partitionCount = (await getTopic(url, topic)).partitions.length
  await retrying(() =>
    call(url, groupPath(progress), { method: 'PUT', json: { config: { leaseMs: LEASE_MS } } }),
  )
  // A record that fails again becomes a new dead letter. It is left for the next run, or this one would never end.
  const ends = (await status()).partitions.map(({ highWatermark }) => highWatermark ?? Infinity)
  const isDue = ({ partition, offset }: Pick<Letter, 'partition' | 'offset'>) =>
    offset < (ends[partition] ?? 0)
  let redriven = 0
  let hasWaited = false
  while (
    (await status()).partitions.some(
      ({ partition, nextOffset, lag }) => lag !== 0 && isDue({ partition, offset: nextOffset }),
    )
  ) {
    const { delivery, letters, why } = await retrying(() => fetchLetters(url, progress))
    if (why === 'paused' || why === 'owned-by-members')
      throw new CommandError(
        EXIT.refused,
        `The ${title(progress)}, which remembers the progress, is ${why.replaceAll('-', ' ')}.`,
        {
          hint: `See: synod group show ${from} ${progress.name}`,
        },
      )
    if (delivery === undefined) {
      if (!hasWaited)
        output.note('Waiting for another redrive, or for the lease of one that was interrupted.')
      hasWaited = true
      continue
    }
    const done: string[] = []
    const json = { delivery, done, rest: 'released', delayMs: 0 }
    const settle = () => callJson(url, groupPath(progress, 'settle'), { method: 'POST', json })
    try {
      // One at a time, because the topic recognizes a repetition by its rising offset.
      for (const letter of letters.filter(isDue)) {
        redriven += await retrying(() => copyBack(run, letter, partitionCount)).catch((error: unknown) => {
          throw namingLetter(error, letter, run, progress)
        })
        done.push(`${letter.partition}@${letter.offset}`)
      }
    } catch (error) {
      // The next run would otherwise wait for this lease.
      await settle().catch(() => undefined)
      throw error
    }
    await retrying(settle)
  }
  print(
    run,
    { redriven },
    redriven === 0
      ? `${from} has no new dead letters of ${title(run)}.`
      : `Copied ${countText(redriven, 'dead letter')} from ${from} back to ${topic}. Every group of ${topic} gets them.`,
  )
}

/** The header `synod-from` can make a letter too large for the topic that it came from. */
function namingLetter(
  error: unknown,
  { partition, offset }: Letter,
  { topic }: Run,
  progress: GroupName,
): unknown {
  if (!(error instanceof ProblemError) || error.problem.code !== 'record-too-large') return error
  return new CommandError(
    EXIT.refused,
    `Dead letter ${partition}@${offset} is too large for ${topic}. ${error.message}`,
    {
      hint: `Raise recordBytesMax with \`synod topic set\`, or skip it: synod group seek ${progress.topic} ${progress.name} --to ${partition}@${offset + 1}`,
    },
  )
}

/** Where the failed records of a group go, and how many await a redrive, if the caller may know that. */
export async function deadLetterText(run: Run, from: string): Promise<string> {
  const count = await callJson<GroupStatusJson>(run.url, groupPath({ topic: from, name: progressName(run) }))
    .then(({ lag, unknownPartitions }) => (unknownPartitions === 0 ? lag : undefined))
    .catch(async (error: unknown) => {
      if (!(error instanceof ProblemError) || error.problem.code !== 'group-not-found') return undefined
      return getTopic(run.url, from).then(recordCount, () => undefined)
    })
  return [
    `Dead letters go to ${from}.${count === undefined ? '' : ` ${unredrivenText(count)}`}`,
    `  To read them: synod tail ${from} --from earliest`,
    `  To copy them back: ${redriveCommand(run)}`,
  ].join('\n')
}

async function fetchLetters(url: string, progress: GroupName) {
  const response = await call(url, `${groupPath(progress, 'fetch')}?${FETCH_QUERY}`, { method: 'POST' })
  const text = await response.text().catch((error: unknown) => {
    throw new NoResponseError(url, error)
  })
  const { delivery, why } = JSON.parse(text) as { delivery?: string; why?: string }
  const lines = itemSources(memberSources(text).get('records') ?? '[]')
  return { delivery, why, letters: lines.map((line): Letter => ({ ...(JSON.parse(line) as Letter), line })) }
}

/** Returns how many records it stored: none for the dead letter of another group, or for one that is stored already. */
async function copyBack({ url, topic, name }: Run, letter: Letter, partitionCount: number): Promise<number> {
  const { 'synod-attempts': _attempts, 'synod-reason': _reason, ...headers } = letter.headers ?? {}
  const [, origin, partition] = /^(.+)\/(\d+)@\d+$/.exec(headers['synod-from'] ?? '') ?? []
  if (origin !== `${topic}/${name}`) return 0
  const members = [...memberSources(letter.line)]
    .filter(([field]) => CONTENT_FIELDS.includes(field))
    .map(([field, source]) => `"${field}":${source}`)
  // A repetition must reach the same partition, also after the topic has got more.
  members.push(`"headers":${JSON.stringify(headers)}`, `"partition":${Number(partition) % partitionCount}`)
  const placement = { partitionCount, partitioner: 'crc32', isRepartitioned: false, keylessCount: 0 } as const
  const record = recordOfLine(`{${members.join(',')}}`, letter.offset, placement)
  const [receipt] = await sendRecords(
    [record],
    { url, topic },
    {
      'producer-id': letter.source,
      'producer-epoch': String(letter.fence),
      'producer-seq': String(letter.offset),
      'producer-gaps': 'true',
    },
  )
  return receipt!.duplicate ? 0 : 1
}
