import { createHash, randomUUID } from 'node:crypto'
import type { Command } from 'commander'
import { CommandError, EXIT } from '../process/errors.ts'
import { LineSource } from '../process/line-source.ts'
import { countText, type Output } from '../process/output.ts'
import { recordProgressBar } from '../process/progress-bar.ts'
import { Chunks, type Chunk } from './chunks.ts'
import { bytesOf, checkFile, recordsOf, repeatableSize } from './import-file.ts'
import type { ImportedRecord, Placement } from './record-line.ts'
import { sendChunk, type Counts } from './send-chunk.ts'
import { retryFor } from '../client/patience.ts'
import { retrySecondsOption, withClientOptions, type ClientOptions } from '../process/arguments.ts'
import { getTopic } from '../client/calls.ts'

export interface ImportOptions extends ClientOptions {
  readonly id?: string
  readonly repartition?: boolean
  readonly retrySeconds: number
}

/** Keeps a chunk well below the broker's request limit of 4 MiB. */
const BOUNDS = { recordsMax: 1_000, bytesMax: 1024 * 1024, waitingBytesMax: 16 * 1024 * 1024 }
const ID_PATTERN = /^[\x21-\x7e]{1,64}$/

export function addImport(topic: Command, output: Output): void {
  withClientOptions(
    topic
      .command('import')
      .description('store the records of an export; repeating an import creates no duplicates')
      .argument('<name>')
      .argument('[file]', 'file written by topic export (default: standard input)'),
  )
    .option('--id <id>', 'identifies the import when it is repeated (default: a hash of the file)')
    .option('--repartition', 'choose partitions by key and ignore those in the file')
    .addOption(retrySecondsOption())
    .action((name: string, file: string | undefined, options: ImportOptions) =>
      importTopic(name, file, options, output),
    )
}

async function importTopic(
  name: string,
  file: string | undefined,
  options: ImportOptions,
  output: Output,
): Promise<void> {
  if (options.id !== undefined && !ID_PATTERN.test(options.id))
    throw new CommandError(EXIT.usage, `Invalid id '${options.id}'. Use 1 to 64 visible ASCII characters.`)
  const sizeBytes = file === undefined ? undefined : repeatableSize(file)
  const placement = await placementOf(name, options, output)
  const contentId =
    file === undefined || sizeBytes === undefined ? undefined : await checkFile(file, placement)
  const id = options.id ?? contentId ?? `import-${randomUUID()}`
  const isIdRandom = options.id === undefined && contentId === undefined
  const again = `To resume, run the same import again${isIdRandom ? ` with --id ${id}` : ''}.`
  const input = file === undefined ? process.stdin : bytesOf(file)
  await importRecords(name, { input, id, placement, again, sizeBytes }, options, output)
}

export async function placementOf(name: string, options: ImportOptions, output: Output): Promise<Placement> {
  const { partitions, config } = await retryFor(options.retrySeconds, output, () =>
    getTopic(options.url, name),
  )
  const partitioner = config['partitioner'] === 'murmur2' ? 'murmur2' : 'crc32'
  return {
    partitionCount: partitions.length,
    partitioner,
    isRepartitioned: options.repartition === true,
    keylessCount: 0,
  }
}

/**
 * The producer id for records whose partition the import chooses. It depends on the placement: with another placement,
 * the same sequence numbers belong to other records, which must not be dropped as duplicates.
 */
function idOfChosen(id: string, { partitionCount, isRepartitioned }: Placement): string {
  const hash = createHash('sha256').update(JSON.stringify([id, partitionCount, isRepartitioned]))
  return `import-${hash.digest('hex').slice(0, 48)}`
}

export interface ImportInput {
  readonly input: AsyncIterable<Uint8Array>
  /** Identifies the import across runs. */
  readonly id: string
  readonly placement: Placement
  /** The hint that explains how to resume after a transient failure. */
  readonly again: string
  readonly sizeBytes: number | undefined
}

/** Sends partitions concurrently, each in order. Reports the stored records even after a failure. */
export async function importRecords(
  name: string,
  { input, id, placement, again, sizeBytes }: ImportInput,
  options: ImportOptions,
  output: Output,
): Promise<void> {
  const to = {
    url: options.url,
    topic: name,
    producerIds: { named: id, chosen: idOfChosen(id, placement) },
    retrySeconds: options.retrySeconds,
    output,
  }
  const source = new LineSource(input)
  const chunks = new Chunks(BOUNDS)
  const counts: Counts = { storedCount: 0, knownCount: 0 }
  const sendAll = async (due: readonly Chunk[]): Promise<void> => {
    const partitions = new Set(due.map(({ partition }) => partition))
    await settled(
      [...partitions].map(async (partition) => {
        for (const chunk of due.filter((each) => each.partition === partition)) {
          const sent = await sendChunk(chunk, to).catch((error: unknown) => {
            throw atLines(error, chunk.records, again)
          })
          counts.storedCount += sent.storedCount
          counts.knownCount += sent.knownCount
        }
      }),
    )
  }
  const bar = sizeBytes === undefined && process.stdin.isTTY ? undefined : recordProgressBar(sizeBytes)
  try {
    for await (const records of recordsOf(source, placement)) {
      await sendAll(records.flatMap((record) => chunks.add(record)))
      bar?.update(source.bytesRead, { recordCount: counts.storedCount })
    }
    await sendAll(chunks.rest())
  } finally {
    bar?.stop()
    report(name, id, counts, options, output)
  }
}

/** Throws the first failure only after all requests have ended, so that the final count is complete. */
async function settled(works: readonly Promise<void>[]): Promise<void> {
  for (const result of await Promise.allSettled(works)) if (result.status === 'rejected') throw result.reason
}

/** Adds the line numbers and a hint to an error. */
function atLines(error: unknown, records: readonly ImportedRecord[], again: string): unknown {
  if (!(error instanceof CommandError)) return error
  const [first, last] = [records[0]?.lineNumber, records.at(-1)?.lineNumber]
  const place = first === last ? `line ${first}` : `lines between ${first} and ${last}`
  const hint = error.exitCode === EXIT.refused ? error.hint : again
  return new CommandError(error.exitCode, `${error.message} (${place})`, { hint, cause: error })
}

function report(
  topic: string,
  id: string,
  { storedCount, knownCount }: Counts,
  options: ImportOptions,
  output: Output,
): void {
  if (options.json === true) {
    output.line(JSON.stringify({ topic, id, storedCount, knownCount }))
    return
  }
  const known = knownCount === 0 ? '' : `; skipped ${countText(knownCount, 'record')} from an earlier run`
  output.line(`Stored ${countText(storedCount, 'record')} in ${topic}${known}.`)
}
