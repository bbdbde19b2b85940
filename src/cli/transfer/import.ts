/*
 * `synod topic import`. Each record is numbered within its partition, so the cluster recognizes what an earlier run has stored.
 * DESIGN.md says why this sends batches, and not one ingest.
 */
import { createHash, randomUUID } from 'node:crypto'
import { createReadStream, statSync } from 'node:fs'
import { sh } from '../../base/codec/shell-word.ts'
import { plural } from '../../base/display/words.ts'
import { getTopic } from '../client/calls.ts'
import type { ClusterClient } from '../client/cluster-client.ts'
import { isProblemWith, withHint } from '../client/errors.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { BATCH_LIMITS, LineSource } from '../process/line-source.ts'
import type { Output } from '../process/output.ts'
import { recordProgressBar } from '../process/progress-bar.ts'
import { mapConcurrently } from '../../base/collections.ts'
import { postRecords, recordOfLine, type ImportedRecord, type ImportPlacement } from './record-line.ts'

export interface ImportOptions {
  readonly cluster: ClusterClient
  readonly json?: boolean
  readonly id?: string
  readonly repartition?: boolean
  readonly retryFor: number
}

interface Counts {
  storedCount: number
  /** Records that an earlier run or attempt stored. */
  knownCount: number
}

/** Consecutive records of one partition and one producer. They go in one request. */
type Batch = readonly [ImportedRecord, ...ImportedRecord[]]

/** The import reads about this many bytes at a time, and then sends them to all their partitions concurrently. */
const ROUND_BYTES = 4 * 1024 * 1024
const ID_PATTERN = /^[\x21-\x7e]{1,64}$/

/** Reads `file`, or else standard input. Reports the stored records even after a failure. */
export async function importTopic(
  name: string,
  file: string | undefined,
  options: ImportOptions,
  output: Output,
): Promise<void> {
  if (options.id !== undefined && !ID_PATTERN.test(options.id))
    throw new CommandError(EXIT.usage, `Invalid id '${options.id}'. Use 1 to 64 visible ASCII characters.`)
  const sizeBytes = file === undefined ? undefined : repeatableSize(file)
  const cluster = options.cluster.with({ retry: { forMs: options.retryFor, note: output.note } })
  const { partitions, config } = await getTopic(cluster, name).catch((error: unknown) => {
    const hint = sh`Create it with as many partitions as the exported topic had: synod topic create ${name} --partitions N`
    throw withHint(error, { 'topic-not-found': hint })
  })
  const placement = {
    partitionCount: partitions.length,
    config,
    isRepartitioned: options.repartition === true,
    keylessCount: 0,
  }
  const contentId =
    file === undefined || sizeBytes === undefined ? undefined : await checkFile(file, placement)
  const id = options.id ?? contentId ?? `import-${randomUUID()}`
  const isIdRandom = options.id === undefined && contentId === undefined
  const again = `To resume, run the same import again${isIdRandom ? sh` with --id ${id}` : ''}.`
  const loader = new Loader(cluster, name, { named: id, chosen: idOfChosen(id, placement) }, again)
  const source = new LineSource(file === undefined ? process.stdin : bytesOf(file))
  const bar = sizeBytes === undefined && process.stdin.isTTY ? undefined : recordProgressBar(sizeBytes)
  try {
    let round: ImportedRecord[] = []
    let sentBytes = 0
    for await (const records of recordsOf(source, placement)) {
      round.push(...records)
      if (source.bytesRead - sentBytes < ROUND_BYTES) continue
      await loader.store(round)
      round = []
      sentBytes = source.bytesRead
      bar?.update(sentBytes, { recordCount: loader.counts.storedCount })
    }
    await loader.store(round)
  } finally {
    bar?.stop()
    report(name, id, loader.counts, options, output)
  }
}

/** Sends records as an idempotent producer, with sequence numbers, so that a repeated import stores each exactly once. */
class Loader {
  readonly counts: Counts = { storedCount: 0, knownCount: 0 }
  readonly #cluster: ClusterClient
  readonly #topic: string
  readonly #producerIds: Readonly<Record<'named' | 'chosen', string>>
  readonly #resumeHint: string
  /** The next sequence number, by producer id and partition. */
  readonly #seqs = new Map<string, number>()

  /** `producerIds.named` is used for lines that specify their partition, and `chosen` for lines whose partition the import picks. */
  constructor(
    cluster: ClusterClient,
    topic: string,
    producerIds: Record<'named' | 'chosen', string>,
    resumeHint: string,
  ) {
    this.#cluster = cluster
    this.#topic = topic
    this.#producerIds = producerIds
    this.#resumeHint = resumeHint
  }

  /** Sends partitions concurrently, each in order. */
  async store(records: readonly ImportedRecord[]): Promise<void> {
    await mapConcurrently(batchesByPartition(records), Infinity, async (batches) => {
      for (const batch of batches)
        await this.#send(batch).catch((error: unknown) => {
          throw atLines(error, batch, this.#resumeHint)
        })
    })
  }

  /** Stores a batch, skipping what an earlier import stored. Fails with 'sequence-gap' if the cluster lacks earlier records. */
  async #send(batch: Batch): Promise<void> {
    const [{ partition, isChosen }] = batch
    const id = this.#producerIds[isChosen ? 'chosen' : 'named']
    const firstSeq = this.#seqs.get(`${id} ${partition}`) ?? 0
    const endSeq = firstSeq + batch.length
    this.#seqs.set(`${id} ${partition}`, endSeq)
    for (let seq = firstSeq; seq < endSeq;) {
      const records = batch.slice(seq - firstSeq).map(({ json }) => json)
      const producer = { 'producer-id': id, 'producer-epoch': '0', 'producer-seq': String(seq) }
      try {
        for (const { duplicate } of await postRecords(this.#cluster, this.#topic, records, producer))
          this.counts[duplicate ? 'knownCount' : 'storedCount']++
        return
      } catch (error) {
        // If the cluster expects a higher sequence number, an earlier import of this input stored the records below it. Skip them.
        const expectedSeq = isProblemWith(error, 'sequence-gap') ? Number(error.problem['expectedSeq']) : seq
        if (!(expectedSeq > seq)) throw error
        this.counts.knownCount += Math.min(expectedSeq, endSeq) - seq
        seq = expectedSeq
      }
    }
  }
}

/** Splits the records into batches for each partition. A record that exceeds the batch size gets a batch of its own. */
function batchesByPartition(records: readonly ImportedRecord[]): Batch[][] {
  const partitions = new Map<
    number,
    { batches: [ImportedRecord, ...ImportedRecord[]][]; lastBytes: number }
  >()
  for (const record of records) {
    const partition = partitions.get(record.partition) ?? { batches: [], lastBytes: 0 }
    partitions.set(record.partition, partition)
    const last = partition.batches.at(-1)
    const bytes = Buffer.byteLength(record.json)
    partition.lastBytes += bytes
    const fits = partition.lastBytes <= BATCH_LIMITS.bytesMax && last?.length !== BATCH_LIMITS.countMax
    if (fits && last?.[0].isChosen === record.isChosen) last.push(record)
    else {
      partition.batches.push([record])
      partition.lastBytes = bytes
    }
  }
  return [...partitions.values()].map(({ batches }) => batches)
}

/**
 * The producer id for records whose partition the import chooses. It changes with the partition count and the repartition option: they
 * decide which record gets which sequence number, so a rerun with the same id could have new records dropped as duplicates.
 */
function idOfChosen(id: string, { partitionCount, isRepartitioned }: ImportPlacement): string {
  const hash = createHash('sha256').update(JSON.stringify([id, partitionCount, isRepartitioned]))
  return `import-${hash.digest('hex').slice(0, 48)}`
}

/** Adds the line numbers and a hint to an error. */
function atLines(error: unknown, records: readonly ImportedRecord[], again: string): unknown {
  if (!(error instanceof CommandError)) return error
  const [first, last] = [records[0]?.lineNumber, records.at(-1)?.lineNumber]
  const location = first === last ? `line ${first}` : `lines between ${first} and ${last}`
  const hint = error.exitCode === EXIT.refused ? error.hint : again
  return new CommandError(error.exitCode, `${error.message} (${location})`, { hint, cause: error })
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
  const known = knownCount === 0 ? '' : `; skipped ${plural(knownCount, 'record')} that it already had`
  output.line(`Stored ${plural(storedCount, 'record')} in ${topic}${known}.`)
}

/**
 * Validates every line before anything is stored. Otherwise, correcting a bad line and importing again would duplicate the lines before it.
 * Returns an import id derived from the content.
 */
async function checkFile(file: string, placement: ImportPlacement): Promise<string> {
  const hash = createHash('sha256')
  const hashed = async function* (): AsyncGenerator<Uint8Array> {
    for await (const chunk of bytesOf(file)) {
      hash.update(chunk)
      yield chunk
    }
  }
  const records = recordsOf(new LineSource(hashed()), placement)
  while ((await records.next()).done !== true);
  return `import-${hash.digest('hex').slice(0, 48)}`
}

/** The size of a regular file. Undefined for a pipe such as `<(zcat …)`, which can be read only once. */
function repeatableSize(file: string): number | undefined {
  try {
    const stats = statSync(file)
    return stats.isFile() ? stats.size : undefined
  } catch (error) {
    throw unreadable(file, error)
  }
}

async function* bytesOf(file: string): AsyncGenerator<Uint8Array> {
  try {
    for await (const chunk of createReadStream(file)) yield chunk as Buffer
  } catch (error) {
    throw unreadable(file, error)
  }
}

function unreadable(file: string, cause: unknown): CommandError {
  return new CommandError(EXIT.usage, `${file} cannot be read: ${String(cause)}.`, { cause })
}

/** Yields records in groups and skips blank lines. */
async function* recordsOf(
  source: LineSource,
  placement: ImportPlacement,
): AsyncGenerator<readonly ImportedRecord[]> {
  let lineNumber = 0
  for (;;) {
    const lines = await source.take()
    if (lines.length === 0) return
    yield lines.flatMap((line) => {
      lineNumber++
      return line.trim() === '' ? [] : [recordOfLine(line, lineNumber, placement)]
    })
  }
}
