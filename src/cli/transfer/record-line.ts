import { hashPartition, type Partitioner } from '../../services/log/port/partitioner.ts'
import { isFieldGiven } from '../../services/log/port/record.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { memberSources } from '../../base/codec/json-syntax.ts'

/** One line of an export, prepared for sending. */
export interface ImportedRecord {
  readonly lineNumber: number
  readonly partition: number
  /** True if the import chose the partition. The choice depends on the topic and on this run's options. */
  readonly isChosen: boolean
  readonly bytes: number
  /** The record's JSON for a batch, or a record that needs its own request. */
  readonly body: string | SingleRecord
}

/** A record whose value is sent as the request body. */
export interface SingleRecord {
  /** The query parameters `key` and `keyBase64`, where the line has them. */
  readonly query: Readonly<Record<string, string>>
  /** Not a string, because `fetch` would then add a content type. */
  readonly value: Uint8Array<ArrayBuffer>
  readonly headers: Readonly<Record<string, string>>
}

export interface Placement {
  readonly partitionCount: number
  readonly partitioner: Partitioner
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
] as const
/** `topic` and `offset` describe the record's origin and are ignored. */
const FIELDS = ['topic', 'offset', 'partition', ...BATCH_FIELDS] as const
/**
 * Stays below the broker's request limit of 4 MiB. Only text can exceed this, because JSON escapes make it up to six
 * times longer.
 */
const BATCHED_BYTES_MAX = 3 * 1024 * 1024

type Line = Readonly<Partial<Record<(typeof FIELDS)[number], unknown>>>

/** Errors: `refused`, with the line number. */
export function recordOfLine(line: string, lineNumber: number, placement: Placement): ImportedRecord {
  const parsed = objectOf(line, lineNumber)
  const sources = memberSources(line)
  for (const name of sources.keys())
    if (!FIELDS.some((field) => field === name))
      throw refused(lineNumber, `has an unknown field '${name.slice(0, 80)}'`, FIELDS_HINT)
  for (const name of sources.keys()) if (!Object.hasOwn(parsed, name)) sources.delete(name)
  const isChosen = placement.isRepartitioned || parsed.partition === undefined
  const partition = isChosen
    ? chosenPartition(parsed, placement)
    : namedPartition(parsed, lineNumber, placement)
  const common = { lineNumber, partition, isChosen, bytes: Buffer.byteLength(line) }
  if (typeof parsed.text === 'string' && common.bytes > BATCHED_BYTES_MAX)
    return { ...common, body: singleOf(parsed, parsed.text, lineNumber) }
  const members = BATCH_FIELDS.flatMap((name) => {
    const source = sources.get(name)
    return source === undefined ? [] : [`"${name}":${source}`]
  })
  return { ...common, body: `{${[...members, `"partition":${partition}`].join(',')}}` }
}

const FIELDS_HINT = `Valid fields: ${FIELDS.join(', ')}.`

function objectOf(line: string, lineNumber: number): Line {
  let parsed: unknown
  try {
    parsed = JSON.parse(line)
  } catch {
    throw refused(lineNumber, 'is not JSON', 'Each line is one record, as synod topic export writes it.')
  }
  if (typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed)) {
    const fields = parsed as Readonly<Record<string, unknown>>
    if (!Object.hasOwn(fields, 'problem'))
      return Object.fromEntries(Object.entries(fields).filter(([name]) => isFieldGiven(fields, name)))
    throw refused(lineNumber, 'is a problem, not a record', 'The export is incomplete. Export again.')
  }
  throw refused(lineNumber, 'is not an object', 'Each line is one record, as synod topic export writes it.')
}

function namedPartition({ partition }: Line, lineNumber: number, { partitionCount }: Placement): number {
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
    'Create a topic with enough partitions, or use --repartition. If some records were already stored, start with an empty topic.',
  )
}

/** Hashes the key like the cluster. Lines without a key take turns, which a repeated import does in the same way. */
function chosenPartition({ key, keyBase64 }: Line, placement: Placement): number {
  const { partitioner, partitionCount } = placement
  if (typeof key === 'string') return hashPartition(partitioner, key, partitionCount)
  if (typeof keyBase64 === 'string')
    return hashPartition(partitioner, Buffer.from(keyBase64, 'base64'), partitionCount)
  return placement.keylessCount++ % partitionCount
}

function singleOf(parsed: Line, text: string, lineNumber: number): SingleRecord {
  const { contentType, key, keyBase64, timestamp } = parsed
  if (contentType !== undefined && typeof contentType !== 'string')
    throw refused(lineNumber, 'has a contentType that is not a string', FIELDS_HINT)
  const value = Buffer.from(text)
  const headers: Record<string, string> = {}
  if (contentType !== undefined) headers['content-type'] = onWire(contentType)
  if (typeof timestamp === 'string') headers['record-timestamp'] = timestamp
  const list = [
    ...entriesOf(parsed.headers).map(([name, plain]) => `${name}=${Buffer.from(plain).toString('base64')}`),
    ...entriesOf(parsed.headersBase64).map((entry) => entry.join('=')),
  ]
  if (list.length > 0) headers['record-headers-base64'] = list.join(',')
  return { query: Object.fromEntries(entriesOf({ key, keyBase64 })), value, headers }
}

function entriesOf(object: unknown): [string, string][] {
  const given = Object.entries(object ?? {}).filter(([, value]) => value !== null && value !== undefined)
  return given.map(([name, value]) => [name, String(value)])
}

/** `fetch` sends one byte per character, so this makes it send UTF-8. */
function onWire(text: string): string {
  return Buffer.from(text, 'utf8').toString('latin1')
}

function refused(lineNumber: number, what: string, hint: string): CommandError {
  return new CommandError(EXIT.refused, `Line ${lineNumber} ${what}.`, { hint })
}
