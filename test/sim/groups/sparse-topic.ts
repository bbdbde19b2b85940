import type { Topic } from '../../../src/base/topic.ts'
import { hashPartition } from '../../../src/services/log/port/partitioner.ts'
import type { StoredRecord } from '../../../src/services/log/port/record.ts'
import type { Selection } from '../../../src/services/log/port/selection.ts'
import { textRecord } from '../../support/cluster.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import { FINGERPRINT } from '../brokers/clients/producer.ts'
import { OWN_TOPIC_PREFIX } from '../brokers/oracles/settled.ts'
import type { Caller } from './clients/caller.ts'

const NAME = `${OWN_TOPIC_PREFIX}sparse`
const PARTITIONS = 2

/** The filter divides the records of one key, which the refills of its backlog must notice. */
export const SELECTIONS = {
  prefix: { keyPrefixes: ['a'] },
  filter: { filter: 'size>1' },
} as const satisfies Record<string, Selection>

/** The topic of the runs with compaction or a selection. It is never trimmed, so its groups must lose nothing. */
export class SparseTopic {
  readonly topic: Topic
  /** Resolves when the last record is stored. */
  readonly produced: Promise<void>
  readonly #caller: Caller
  readonly #ends: number[] = []

  private constructor(caller: Caller, topic: Topic) {
    this.#caller = caller
    this.topic = topic
    this.produced = this.#produce()
    caller.spawn('produce', this.produced)
  }

  static async create(caller: Caller): Promise<SparseTopic> {
    const config = caller.stage.context.swarm.isCompacted
      ? ({ cleanup: 'compact', compactWithinMs: 1_000 } as const)
      : {}
    const spec = { partitions: PARTITIONS, replicationFactor: undefined, config }
    const { topic } = await caller.insist(
      'create the sparse topic',
      ({ topics }) => topics.create(NAME, spec, BY_OPERATOR),
      { expected: ['not-enough-brokers', 'upgrade-unfinished'] },
    )
    return new SparseTopic(caller, topic)
  }

  knownEnd(partition: number): number {
    return this.#ends[partition] ?? 0
  }

  /** The oracle's own version of `SELECTIONS`. */
  isSelected({ key, value }: StoredRecord): boolean {
    const { selection } = this.#caller.stage.context.swarm
    if (selection === 'prefix') return String(key).startsWith('a')
    return selection === undefined || (JSON.parse(Buffer.from(value).toString()) as { size: number }).size > 1
  }

  /** Reads a few records as a member's gateway does. Undefined if that fails. */
  async read(caller: Caller, partition: number, fromOffset: number, isLinearizable = false) {
    const freshness = isLinearizable
      ? ({ consistency: 'linearizable' } as const)
      : ({ consistency: 'local', afterOffset: fromOffset } as const)
    const bounds = { partition, fromOffset, recordsMax: 8, bytesMax: 1e6, waitMs: 0, signal: undefined }
    const response = await caller.call('read', async (ports) => {
      const topic = caller.stage.clients.asKnownTo(ports, this.topic)
      const { batches, nextOffset } = await ports.log.read({ ...bounds, topic, freshness })
      const offsets = batches
        .flatMap(({ records }) => records)
        .filter((record) => record.offset >= fromOffset && this.isSelected(record))
        .map(({ offset }) => offset)
      return { offsets, nextOffset }
    })
    return 'value' in response ? response.value : undefined
  }

  /** Deletes the topic, so that the brokers stop scanning it. Returns the offsets of each partition that have no selected record by then. */
  async takeGaps(): Promise<number[][]> {
    const caller = this.#caller
    await this.produced
    const gaps: number[][] = []
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const present = new Set<number>()
      for (let from = 0; from < this.knownEnd(partition);) {
        const read = await this.read(caller, partition, from, true)
        if (read === undefined) await caller.backOff()
        for (const offset of read?.offsets ?? []) present.add(offset)
        from = read?.nextOffset ?? from
      }
      gaps.push([...Array(this.knownEnd(partition)).keys()].filter((offset) => !present.has(offset)))
    }
    await caller.insist('delete the sparse topic', async ({ topics }) => {
      if (await topics.find(NAME, { linearizable: true })) await topics.delete(NAME, undefined, BY_OPERATOR)
      return true
    })
    return gaps
  }

  /** Some keys occur only once, so that compaction leaves records that a group must not miss. */
  async #produce(): Promise<void> {
    const caller = this.#caller
    const { random, stage } = caller
    const { swarm } = stage.context
    for (let count = 0; !stage.context.isHealed; count++) {
      const partition = random.integer(PARTITIONS)
      const drawKey = (unique: string): string => {
        const key = random.pick(['a', 'b']) + (random.chance(0.3) ? unique : random.integer(swarm.keyCount))
        return hashPartition(this.topic.config.partitioner, key, PARTITIONS) === partition
          ? key
          : drawKey(`${unique}.`)
      }
      const records = Array.from({ length: 1 + random.integer(2 * swarm.recordsMax) }, (_, index) => ({
        ...textRecord(JSON.stringify({ size: random.integer(4) })),
        form: 'json' as const,
        key: drawKey(`-${count}-${index}`),
      }))
      const idempotency = { kind: 'key', key: `batch ${count}`, fingerprint: FINGERPRINT } as const
      const batch = { partition, records, idempotency, expectedOffset: undefined, acks: 'majority' } as const
      const { baseOffset } = await caller.insist('produce', (ports) =>
        ports.log.append({ ...batch, topic: stage.clients.asKnownTo(ports, this.topic) }),
      )
      this.#ends[partition] = baseOffset! + records.length
      await caller.sleep(random.exponential(swarm.produceEveryMs))
    }
  }
}
