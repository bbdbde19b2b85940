import { hashPartition, type Partitioner } from '../../partitioner.ts'
import { isFieldGiven } from '../../types/record.ts'
import { CommandError, EXIT } from '../exit-codes.ts'
import { memberSources } from '../json-members.ts'

/** A line of an export, as a request of its own kind takes it. */
export interface ImportedRecord {
  readonly lineNumber: number
  readonly partition: number
  /** The line does not say the partition, or is not heeded: where it goes depends on the topic and the options of this run. */
  readonly isChosen: boolean
  readonly bytes: number
  /** One record of a batch's JSON, or what has to be a request by itself. */
  readonly body: string | SingleRecord
}

/** The body of a request is the value of one record. */
export interface SingleRecord {
  /** The query parameters `key` and `keyBase64`, where the line has them. */
  readonly query: Readonly<Record<string, string>>
  /** Never a string, whose content type `fetch` would add by itself. */
  readonly value: Uint8Array<ArrayBuffer>
  readonly headers: Readonly<Record<string, string>>
}

export interface Placement {
  readonly partitionCount: number
  readonly partitioner: Partitioner
  /** Whether the partitions that the lines name are left aside. */
  readonly isAnew: boolean
}

/** What a line may hold. `topic` and `offset` say where the record was, and are given anew. */
const FIELDS = [
  'topic',
  'offset',
  'partition',
  'key',
  'keyBase64',
  'value',
  'text',
  'base64',
  'contentType',
  'headers',
  'headersBase64',
  'timestamp',
]
/** Well below the server's bound of 4 MiB on a request. Only text gets there, of which JSON escapes make up to the sixfold. */
const BATCHED_BYTES_MAX = 3 * 1024 * 1024
const BATCH_FIELDS = ['key', 'keyBase64', 'value', 'text', 'base64', 'headers', 'headersBase64', 'timestamp']

interface Line {
  readonly partition?: unknown
  readonly key?: unknown
  readonly keyBase64?: unknown
  readonly text?: unknown
  readonly base64?: unknown
  readonly contentType?: unknown
  readonly timestamp?: unknown
  readonly headers?: unknown
  readonly headersBase64?: unknown
}

/** Errors: `refused`, with the number of the line. */
export function recordOfLine(line: string, lineNumber: number, placement: Placement): ImportedRecord {
  const parsed = objectOf(line, lineNumber)
  const sources = memberSources(line)
  for (const name of sources.keys())
    if (!FIELDS.includes(name)) throw refused(lineNumber, `has a field '${name.slice(0, 80)}'`, FIELDS_HINT)
  for (const name of sources.keys()) if (!Object.hasOwn(parsed, name)) sources.delete(name)
  const isChosen = placement.isAnew || parsed.partition === undefined
  const partition = isChosen
    ? chosenPartition(parsed, lineNumber, placement)
    : namedPartition(parsed, lineNumber, placement)
  const common = { lineNumber, partition, isChosen, bytes: Buffer.byteLength(line) }
  // A batch has no field for a content type.
  if (
    parsed.contentType !== undefined ||
    (typeof parsed.text === 'string' && common.bytes > BATCHED_BYTES_MAX)
  )
    return { ...common, body: singleOf(parsed, sources, lineNumber) }
  const members = BATCH_FIELDS.flatMap((name) => {
    const source = sources.get(name)
    return source === undefined ? [] : [`"${name}":${source}`]
  })
  return { ...common, body: `{${[...members, `"partition":${partition}`].join(',')}}` }
}

const FIELDS_HINT = `A line has some of: ${FIELDS.join(', ')}.`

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
    throw refused(
      lineNumber,
      'is a problem, no record',
      'What was exported there is not whole: export again.',
    )
  }
  throw refused(lineNumber, 'is no object', 'Each line is one record, as synod topic export writes it.')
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
    `names the partition ${JSON.stringify(partition)}, and the topic has ${partitionCount}`,
    'Create a topic with as many partitions, or let --repartition choose them anew: in an empty topic, if some records are stored already.',
  )
}

/** By its key as the cluster does it, else in turns by its number, so that a repeat agrees. */
function chosenPartition(
  { key, keyBase64 }: Line,
  lineNumber: number,
  { partitioner, partitionCount }: Placement,
): number {
  if (typeof key === 'string') return hashPartition(partitioner, key, partitionCount)
  if (typeof keyBase64 === 'string')
    return hashPartition(partitioner, Buffer.from(keyBase64, 'base64'), partitionCount)
  return (lineNumber - 1) % partitionCount
}

function singleOf(parsed: Line, sources: ReadonlyMap<string, string>, lineNumber: number): SingleRecord {
  const { contentType, key, keyBase64, text, base64, timestamp } = parsed
  const source = sources.get('value') ?? text
  const [given, encoding] = source === undefined ? [base64, 'base64' as const] : [source, 'utf8' as const]
  if ((contentType !== undefined && typeof contentType !== 'string') || typeof given !== 'string')
    throw refused(lineNumber, 'has a contentType, but it or its value is none', FIELDS_HINT)
  const value = Buffer.from(given, encoding)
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

/** Headers leave as UTF-8, which `fetch` takes byte by byte. */
function onWire(text: string): string {
  return Buffer.from(text, 'utf8').toString('latin1')
}

function refused(lineNumber: number, what: string, hint: string): CommandError {
  return new CommandError(EXIT.refused, `Line ${lineNumber} ${what}.`, { hint })
}
