import { randomBytes, randomUUID } from 'node:crypto'
import { fstatSync } from 'node:fs'
import { isatty } from 'node:tty'
import { Option, type Command } from 'commander'
import type { Schemas } from 'synod-client/api'
import { hasJsonSyntax, JsonFault, memberSources } from '../../../base/codec/json-syntax.ts'
import { plural } from '../../../base/display/words.ts'
import { GENERATED_NAME_PREFIX } from '../../../services/schedules/port/name.ts'
import { postBatch } from '../../client/calls.ts'
import { isOutcomeUnknown } from '../../client/errors.ts'
import { schedulePath, storeSchedule, type DueOptions } from '../../client/schedules.ts'
import { inheritedTrace } from '../../client/trace.ts'
import { countUpTo, parseWhole, retryForOption } from '../../process/arguments.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { BATCH_LIMITS, LineSource } from '../../process/line-source.ts'
import type { Output } from '../../process/output.ts'
import { recordProgressBar } from '../../process/progress-bar.ts'
import { withClientOptions, type ClientOptions } from '../options.ts'

export interface ProduceOptions extends ClientOptions, DueOptions {
  readonly key?: string
  readonly keyField?: string
  readonly partition?: number
  readonly priority?: number
  readonly text?: boolean
  readonly batch: number
  readonly retryFor: number
}

/** The records stored so far, with their offset range per partition. */
interface Stored {
  recordCount: number
  readonly partitions: Map<number, { first: number; last: number }>
}

const BATCH_RECORDS_MAX = BATCH_LIMITS.countMax

export function addProduce(program: Command, output: Output): void {
  withClientOptions(
    withDueOptions(program.command('produce'))
      .description('store each line of standard input as a record')
      .argument('<topic>')
      .option('--key <key>', 'the key of every record')
      .option('--key-field <name>', 'take the key from this field of each line, which must be a JSON object')
      .option('--partition <number>', 'store everything in this partition', parseWhole)
      .option('--priority <number>', 'in a topic with priorities: 0 is the most urgent', parseWhole)
      .option('--text', 'store every line as text, even if it is valid JSON')
      .option(
        '--batch <count>',
        `records per request, at most ${BATCH_RECORDS_MAX}`,
        countUpTo(BATCH_RECORDS_MAX),
        BATCH_RECORDS_MAX,
      )
      .addOption(retryForOption()),
  ).action(async (topic: string, options: ProduceOptions) => {
    if (process.stdin.isTTY) output.note('Type one record per line. Press Ctrl-D to finish.')
    await produce(topic, options, process.stdin, output)
  })
}

export function withDueOptions(command: Command): Command {
  return command
    .option('--delay <duration>', 'append after this time, such as 30s, 10m, 1h30m or 7d')
    .addOption(
      new Option('--at <time>', 'append at this time, such as 2030-01-31T09:00:00Z').conflicts('delay'),
    )
}

/** Sends the lines in order, one request at a time. Reports the stored records even if a later line fails. */
export async function produce(
  topic: string,
  options: ProduceOptions,
  input: AsyncIterable<Uint8Array>,
  output: Output,
): Promise<void> {
  const source = new LineSource(input)
  if ((options.delay ?? options.at) !== undefined) return scheduleLines(topic, options, source, output)
  const stored: Stored = { recordCount: 0, partitions: new Map() }
  const stdin = fstatSync(0)
  const sizeBytes = stdin.isFile() && stdin.size > 0 ? stdin.size : undefined
  const bar = isatty(0) ? undefined : recordProgressBar(sizeBytes)
  try {
    for (;;) {
      const lines = await source.take({ ...BATCH_LIMITS, countMax: options.batch })
      if (lines.length === 0) break
      const first = stored.recordCount + 1
      const records = lines.map((line, index) => inputRecordJson(line, first + index, options))
      addReceipts(stored, await send(topic, records, options, output))
      bar?.update(source.bytesRead, { recordCount: stored.recordCount })
    }
  } finally {
    bar?.stop()
    report(topic, stored, options, output)
  }
}

/** Each line becomes a schedule, and its name is printed. One request at a time keeps the lines in order. */
async function scheduleLines(
  topic: string,
  options: ProduceOptions,
  source: LineSource,
  output: Output,
): Promise<void> {
  const cluster = options.cluster.with({ retry: { forMs: options.retryFor, note: output.note } })
  for (let lineNumber = 1; ; lineNumber++) {
    const [text] = await source.take({ ...BATCH_LIMITS, countMax: 1 })
    if (text === undefined) return
    const path = schedulePath(topic, GENERATED_NAME_PREFIX + randomBytes(12).toString('hex'))
    const { receipt, line } = await storeSchedule(
      cluster,
      path,
      inputRecordJson(text, lineNumber, options),
      options,
    )
    output.line(options.json === true ? JSON.stringify(receipt) : line)
  }
}

/**
 * Builds the JSON of one record. A JSON line is embedded byte for byte. If it is nested too deeply, it becomes text, as
 * a request body without a content type would.
 */
export function inputRecordJson(line: string, lineNumber: number, options: ProduceOptions): string {
  const isValue = options.text !== true && hasJsonSyntax(Buffer.from(line))
  const parts = [isValue ? `"value":${line}` : `"text":${JSON.stringify(line)}`]
  const key = options.keyField === undefined ? options.key : keyOf(line, options.keyField, lineNumber)
  if (key !== undefined) parts.push(`"key":${JSON.stringify(key)}`)
  if (options.partition !== undefined) parts.push(`"partition":${options.partition}`)
  if (options.priority !== undefined) parts.push(`"priority":${options.priority}`)
  return `{${parts.join(',')}}`
}

function fieldSource(line: string, field: string): string | undefined {
  try {
    return memberSources(line).get(field)
  } catch (error) {
    if (error instanceof JsonFault) return undefined
    throw error
  }
}

/** Extracts the record key from a field of a JSON line. A number is used as written, because parsing would round a 64-bit id. */
function keyOf(line: string, field: string, lineNumber: number): string {
  const source = fieldSource(line, field) ?? ''
  if (source.startsWith('"')) return JSON.parse(source) as string
  if (/^[-\d]/.test(source)) return source
  throw new CommandError(
    EXIT.refused,
    `Line ${lineNumber} has no string or number field '${field}' to use as the key.`,
  )
}

/** All attempts use the same idempotency key, which makes retries safe. */
async function send(
  topic: string,
  records: readonly string[],
  options: ProduceOptions,
  output: Output,
): Promise<readonly Schemas['Receipt'][]> {
  const cluster = options.cluster.with({ retry: { forMs: options.retryFor, note: output.note } })
  try {
    return await postBatch(cluster, topic, records, { 'idempotency-key': randomUUID(), ...inheritedTrace() })
  } catch (error) {
    if (!isOutcomeUnknown(error)) throw error
    // Running the command again uses a new idempotency key, so it could store the records twice.
    throw new CommandError(EXIT.refused, `${error.message} The records may still have been stored.`, {
      hint: 'Check the end of the topic before you send them again: `synod tail TOPIC --from -10`.',
      cause: error,
    })
  }
}

function addReceipts(stored: Stored, receipts: readonly Schemas['Receipt'][]): void {
  for (const { partition, offset } of receipts) {
    stored.recordCount++
    if (offset === undefined) continue
    const range = stored.partitions.get(partition)
    if (range === undefined) stored.partitions.set(partition, { first: offset, last: offset })
    else range.last = Math.max(range.last, offset)
  }
}

function report(topic: string, stored: Stored, options: ProduceOptions, output: Output): void {
  const ranges = [...stored.partitions].toSorted(([a], [b]) => a - b)
  if (options.json === true) {
    const partitions = ranges.map(([partition, { first, last }]) => ({
      partition,
      firstOffset: first,
      lastOffset: last,
    }))
    output.line(JSON.stringify({ topic, recordCount: stored.recordCount, partitions }))
    return
  }
  const spans = ranges.map(([partition, { first, last }]) => `partition ${partition}: ${first} to ${last}`)
  output.line(
    `Stored ${plural(stored.recordCount, 'record')} in ${topic}${spans.length > 0 ? ` (${spans.join('; ')})` : ''}.`,
  )
}
