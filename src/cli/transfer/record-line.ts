import type { Schemas } from 'synod-client/api'
import { parseJsonIfValid, isJsonObject } from '../../base/json.ts'
import { memberSources } from '../../base/codec/json-syntax.ts'
import { defaultPriority, hasKeyIndex, isCompacted, type TopicConfig } from '../../base/topic-settings.ts'
import { hashPartition } from '../../services/log/port/partitioner.ts'
import { isFieldGiven } from '../../services/log/port/record.ts'
import { postBatch } from '../client/calls.ts'
import { dataOf, given, type ClusterClient } from '../client/cluster-client.ts'
import { CommandError, EXIT } from '../process/errors.ts'

/** One line of an export, prepared for sending. */
export interface ImportedRecord {
  readonly lineNumber: number
  readonly partition: number
  /** True if the import chose the partition. The choice depends on the topic and on this run's options. */
  readonly isChosen: boolean
  /** The record's JSON for a batch. */
  readonly json: string
}

export interface ImportPlacement {
  readonly partitionCount: number
  readonly config: Pick<TopicConfig, 'partitioner' | 'priorities' | 'cleanup' | 'keyIndex' | 'keyPlacement'>
  /** Whether to ignore the partitions in the file. */
  readonly isRepartitioned: boolean
  /** How many lines without a key have been placed. */
  keylessCount: number
}

const BATCH_FIELDS = [
  'key',
  'keyBase64',
  'value',
  'text',
  'base64',
  'contentType',
  'headers',
  'headersBase64',
  'timestamp',
] as const satisfies readonly (keyof Schemas['RecordInput'])[]
/** `topic` and `offset` describe the record's origin and are ignored. */
const FIELDS = ['topic', 'offset', 'partition', ...BATCH_FIELDS] as const
const FIELDS_HINT = `Valid fields: ${FIELDS.join(', ')}.`
/** A text record with longer JSON is sent as a raw body, because escapes can grow it sixfold, beyond the request limit of 4 MiB. */
const BATCHED_BYTES_MAX = 3 * 1024 * 1024

type Line = Readonly<Partial<Record<(typeof FIELDS)[number], unknown>>>

/** Parses and checks one line of an export, and chooses its partition. An error names the line, and has the exit code `refused`. */
export function recordOfLine(line: string, lineNumber: number, placement: ImportPlacement): ImportedRecord {
  const parsed = objectOf(line, lineNumber)
  const sources = membersOf(line, lineNumber)
  for (const name of sources.keys())
    if (!FIELDS.some((field) => field === name))
      throw refused(lineNumber, `has an unknown field '${name.slice(0, 80)}'`, FIELDS_HINT)
  for (const name of sources.keys()) if (!Object.hasOwn(parsed, name)) sources.delete(name)
  const isChosen = placement.isRepartitioned || parsed.partition === undefined
  const partition = isChosen
    ? chosenPartition(parsed, placement)
    : namedPartition(parsed, lineNumber, placement)
  checkKey(parsed, lineNumber, partition, placement)
  return { lineNumber, partition, isChosen, json: batchRecordJson(sources, partition) }
}

/** Builds the JSON that produces a copy of a record that was read. `sources` holds the source text of that record's members. */
export function batchRecordJson(
  sources: ReadonlyMap<string, string>,
  partition: number,
  expectedKeyOffset?: number,
): string {
  const members = BATCH_FIELDS.flatMap((name) =>
    sources.has(name) ? [`"${name}":${sources.get(name)}`] : [],
  )
  if (expectedKeyOffset !== undefined) members.push(`"expectedKeyOffset":${expectedKeyOffset}`)
  return `{${[...members, `"partition":${partition}`].join(',')}}`
}

function objectOf(line: string, lineNumber: number): Line {
  const fields = parseJsonIfValid(line)
  if (fields === undefined)
    throw refused(lineNumber, 'is not JSON', 'Each line is one record, as synod topic export writes it.')
  if (isJsonObject(fields)) {
    if (!Object.hasOwn(fields, 'problem'))
      return Object.fromEntries(Object.entries(fields).filter(([name]) => isFieldGiven(fields, name)))
    throw refused(lineNumber, 'is a problem, not a record', 'The export is incomplete. Export again.')
  }
  throw refused(lineNumber, 'is not an object', 'Each line is one record, as synod topic export writes it.')
}

function membersOf(line: string, lineNumber: number): Map<string, string> {
  try {
    return memberSources(line)
  } catch {
    throw refused(lineNumber, 'nests too deeply', 'Store such a value as text.')
  }
}

function namedPartition(
  { partition }: Line,
  lineNumber: number,
  { partitionCount }: ImportPlacement,
): number {
  if (
    typeof partition === 'number' &&
    Number.isInteger(partition) &&
    partition >= 0 &&
    partition < partitionCount
  )
    return partition
  throw refused(
    lineNumber,
    `has partition ${JSON.stringify(partition)}, but the partition count is ${partitionCount}`,
    'Create a topic with enough partitions (synod topic create NAME --partitions N), or use --repartition. If some records were already stored, start with an empty topic.',
  )
}

/** Rejects a missing or misplaced key early. The cluster would reject the line too, but only after storing those before it. */
function checkKey(line: Line, lineNumber: number, partition: number, placement: ImportPlacement): void {
  const hasKey = typeof (line.key ?? line.keyBase64) === 'string'
  if (!hasKey && isCompacted(placement.config))
    throw refused(lineNumber, 'has no key, but the topic is compacted', 'Give the line a key, or remove it.')
  if (hasKey && hasKeyIndex(placement.config) && partition !== chosenPartition(line, placement))
    throw refused(
      lineNumber,
      `has partition ${partition}, but this topic keeps its key in another one`,
      'A topic with a key index chooses the partition of each key. Use --repartition.',
    )
}

/** Chooses a partition by hashing the key as the cluster does. Lines without a key go round-robin, the same way in every import. */
function chosenPartition({ key, keyBase64 }: Line, placement: ImportPlacement): number {
  const { partitionCount } = placement
  const { partitioner } = placement.config
  const priority = defaultPriority(placement.config)
  if (priority !== undefined) return priority
  if (typeof key === 'string') return hashPartition(partitioner, key, partitionCount)
  if (typeof keyBase64 === 'string')
    return hashPartition(partitioner, Buffer.from(keyBase64, 'base64'), partitionCount)
  return placement.keylessCount++ % partitionCount
}

/**
 * Produces records, as built by `batchRecordJson`, in one request. A text record above `BATCHED_BYTES_MAX` must be passed alone. `producer`
 * holds the HTTP headers that make the request idempotent.
 */
export async function postRecords(
  cluster: ClusterClient,
  topic: string,
  records: readonly string[],
  producer: Readonly<Record<string, string>>,
): Promise<readonly Schemas['Receipt'][]> {
  const [first = ''] = records
  const record =
    Buffer.byteLength(first) > BATCHED_BYTES_MAX ? (JSON.parse(first) as Schemas['RecordInput']) : {}
  const { text, partition, key, keyBase64, contentType, timestamp } = record
  if (typeof text !== 'string') return postBatch(cluster, topic, records, producer)
  const headerList = [
    ...entriesOf(record.headers).map(([name, plain]) => `${name}=${Buffer.from(plain).toString('base64')}`),
    ...entriesOf(record.headersBase64).map((entry) => entry.join('=')),
  ]
  const call = cluster.api.POST('/v1/topics/{topic}/records', {
    params: { path: { topic }, query: given({ partition, key, keyBase64 }) },
    // Null leaves a header out.
    headers: {
      ...producer,
      'content-type': contentType === undefined ? null : onWire(contentType),
      'record-timestamp': timestamp ?? null,
      'record-headers-base64': headerList.join(',') || null,
    },
    body: text,
    // Send bytes, because for a string body `fetch` would add a content type.
    bodySerializer: () => Buffer.from(text),
  })
  return [(await dataOf(call)) as Schemas['Receipt']]
}

function entriesOf(object: unknown): [string, string][] {
  return Object.entries(object ?? {})
    .filter(([, value]) => value !== null)
    .map(([name, value]) => [name, String(value)])
}

/** Encodes a header value so that it is sent as UTF-8. `fetch` sends one byte per character. */
function onWire(text: string): string {
  return Buffer.from(text, 'utf8').toString('latin1')
}

function refused(lineNumber: number, what: string, hint: string): CommandError {
  return new CommandError(EXIT.refused, `Line ${lineNumber} ${what}.`, { hint })
}
