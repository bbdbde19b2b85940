// Removes from responses what may vary between two correct brokers. Everything else is a difference.
import { BATCH_AT, BATCH_ATTRIBUTE } from '../../../../../src/base/codec/kafka/batch-format.ts'
import { NO_UUID } from '../../../../../src/api/kafka/wire/codec.ts'
import { KAFKA_ERROR } from '../../../../../src/api/kafka/wire/errors.ts'
import type { Decoded, Request } from '../../../../../src/api/kafka/wire/messages.ts'
import { recordsIn } from '../../../../api/kafka/support/record-batches.ts'
import type { Exchange } from './session.ts'

/** A response as texts. A list has become an object, whose keys are the names of its elements. */
export type Normal = string | { readonly [key: string]: Normal }

/** Texts for people, addresses, and what depends on the machine. */
const IGNORED = new Set(
  `errorMessage batchIndexErrorMessage documentation clusterId port
  logDir totalBytes usableBytes partitionSize finalizedFeaturesEpoch`.split(/\s+/),
)
/** A broker chooses these values. Each is replaced with the number of the response in which it first occurred. */
const IDS = new Set(['topicId', 'memberId', 'leader', 'producerId'])
/** Brokers may raise these counters in different steps. Only whether they are set is compared; later requests show their effect. */
const COUNTERS = new Set(['leaderEpoch', 'producerEpoch', 'memberEpoch', 'groupEpoch', 'assignmentEpoch'])
/** A value from the broker's clock is replaced with 'now'. */
const TIMES = new Set(['timestamp', 'logAppendTimeMs', 'lastTimestamp', 'transactionStartTimeMs'])
/** The fields that name an element of a list, in order of preference. */
const NAMES = `name topic topicName resourceName groupId transactionalId memberId key apiKey
  partitionIndex partition partitionId index batchIndex offset topicId producerId`.split(/\s+/)
const ERROR_NAMES = new Map<unknown, string>(Object.entries(KAFKA_ERROR).map(([name, code]) => [code, name]))
const DAY_MS = 86_400_000

/** Normalizes the responses of one sequence, which must come in their order. */
export class Normalizer {
  readonly #prefix: string
  readonly #ids = new Map<unknown, string>()
  #count = 0

  constructor(prefix: string) {
    this.#prefix = prefix
  }

  response({ api, request, response }: Exchange): Normal {
    this.#count++
    if (response === undefined) return { errorCode: 'disconnects' }
    const seen = api === 'Fetch' ? asConsumed(request as Request<'Fetch'>, response as Fetched) : response
    return this.#value('', { errorCode: 0, ...seen })
  }

  #value(field: string, value: unknown): Normal {
    if (Buffer.isBuffer(value)) return value.toString('latin1') || 'empty'
    if (Array.isArray(value)) return this.#list(field, value)
    if (typeof value === 'object' && value !== null) {
      const fields = Object.entries(field.endsWith('ssignment') ? countPartitions(value) : value)
      const normal = Object.fromEntries(
        fields.filter(([name]) => !IGNORED.has(name)).map(([name, each]) => [name, this.#value(name, each)]),
      )
      // Which record ListOffsets finds by its append time depends on whether two appends fell in the same millisecond.
      return normal['timestamp'] === 'now' && 'partitionIndex' in normal
        ? { ...normal, offset: 'any' }
        : normal
    }
    if (/errorCode$/i.test(field)) return ERROR_NAMES.get(value) ?? String(value)
    if (isUnset(value)) return value === '' || value === NO_UUID ? 'empty' : String(value)
    // A field that is left out has the id 0, which no sequence gets.
    if (IDS.has(field) && value !== 0) {
      if (!this.#ids.has(value)) this.#ids.set(value, `id from response ${this.#count}`)
      return this.#ids.get(value)!
    }
    if (COUNTERS.has(field)) return 'set'
    return TIMES.has(field) && Math.abs(Number(value) - Date.now()) < DAY_MS ? 'now' : String(value)
  }

  /** Ignores the order of the elements, and those of other sequences. */
  #list(field: string, elements: readonly unknown[]): Normal {
    const list: Record<string, Normal> = {}
    for (const element of elements) {
      const normal = this.#value(field, element)
      const name = typeof normal === 'string' ? normal : nameOf(normal)
      if (!this.#isForeign(name, normal)) list[name in list ? `${name} again` : name] = normal
    }
    return list
  }

  /** Of all that ListGroups returns, only the sequence's main group counts. Unusual requests leave others behind. */
  #isForeign(name: string, element: Normal): boolean {
    if (typeof element === 'object' && 'groupType' in element) return name !== `${this.#prefix}group`
    return name.includes('seq-') && !name.includes(this.#prefix)
  }
}

function nameOf(element: Exclude<Normal, string>): string {
  const names = NAMES.map((field) => element[field] as string | undefined)
  return names.find((name) => name !== undefined && name !== 'empty' && name !== 'null') ?? 'unnamed'
}

function isUnset(value: unknown): boolean {
  return [null, '', NO_UUID].includes(value as string) || (typeof value === 'number' && value < 0)
}

/** Which partitions a member gets is up to the assignor. */
function countPartitions(assignment: object): object {
  const { topicPartitions } = assignment as { topicPartitions: { partitions: number[] }[] }
  return { partitionCount: topicPartitions.flatMap(({ partitions }) => partitions).length }
}

type Fetched = Decoded<'Fetch', 'response'>

/** Replaces the batches with the records that a consumer passes on. Brokers may cut batches differently, and leave out what it skips. */
function asConsumed(request: Request<'Fetch'>, response: Fetched): object {
  const fetchOffset = request.topics[0]?.partitions[0]!.fetchOffset ?? 0
  const responses = response.responses.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map(({ records, abortedTransactions, ...partition }) => ({
      ...partition,
      records: consume(records ?? Buffer.alloc(0), abortedTransactions ?? []).filter(
        ({ offset }) => offset >= fetchOffset,
      ),
    })),
  }))
  return { ...response, responses }
}

function consume(bytes: Buffer, aborted: readonly { producerId: number; firstOffset: number }[]) {
  const records = []
  for (const batch of wholeBatches(bytes)) {
    const [baseOffset, producerId] = [0, BATCH_AT.producerId].map((at) => Number(batch.readBigInt64BE(at)))
    const attributes = batch.readInt16BE(BATCH_AT.attributes)
    const open = aborted.filter((each) => each.producerId === producerId && each.firstOffset <= baseOffset!)
    if (attributes & BATCH_ATTRIBUTE.control) aborted = aborted.filter((each) => !open.includes(each))
    else if (open.length === 0 || !(attributes & BATCH_ATTRIBUTE.transactional))
      for (const { key, value, headers, ...record } of recordsIn(batch))
        records.push({ ...record, content: JSON.stringify([key, value, headers]) })
  }
  return records
}

/** Kafka may end a response in the middle of a batch. */
function* wholeBatches(bytes: Buffer): Generator<Buffer> {
  for (let rest = bytes; rest.length >= BATCH_AT.records;) {
    const length = BATCH_AT.leaderEpoch + rest.readInt32BE(BATCH_AT.length)
    if (length > rest.length) return
    yield rest.subarray(0, length)
    rest = rest.subarray(length)
  }
}
