import { isChangeableRefusal, hasCode, isLeaderless, SynodError } from '../../../base/errors.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import { waitAtMost } from '../../../base/time/clock.ts'
import { hasKeyIndex } from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Node } from '../../../replication/node.ts'
import type { Call } from '../../../replication/routing/call.ts'
import type { PartitionLog } from '../partition-log.ts'
import { READ_TIMEOUT_MS, mayAnswerForLeader } from '../replica-choice.ts'
import { keyIndexRequired, type TablePart, type TableRequest, type ValueRequest } from '../port/keys.ts'
import type { AppendReceipt, AppendRequest, Freshness } from '../port/log.ts'
import type { CommittedBatch, TextOrBytes } from '../port/record.ts'
import { neededEnd } from '../record-calls.ts'
import { Partition } from '../replica/partition.ts'
import { defineKeyCalls, type KeyReadCall } from './key-calls.ts'
import { strayRecord } from './lookups.ts'

/** How many partitions are asked concurrently whether they hold misplaced keys. */
const CONCURRENT_SURVEYS_MAX = 8
/** The most lookups that one request may make to check whether its keys also have records in a wrong partition. */
const STRAY_LOOKUPS_MAX = 200
/** For how long after its start a survey holds up readers, who can do without its result. */
const SURVEY_WAIT_MS = 1_000
const LINEARIZABLE = { consistency: 'linearizable' } as const

/** The progress of asking a topic's partitions whether they hold misplaced keys, which belong in another partition. */
interface Survey {
  readonly open: Set<number>
  readonly found: number[]
  running?: Promise<void>
  /** Resolves when the latest run has ended in any way, or has taken `SURVEY_WAIT_MS`. */
  patience?: Promise<unknown>
}

interface LogRef {
  readonly topic: Topic
  readonly partition: number
  readonly freshness?: Freshness | undefined
  readonly holder?: Holder | undefined
}

/** The client side of the key index: chooses the replica for each lookup, and sends conditional appends to the leader. */
export class KeyLog {
  readonly #node: Pick<Node, 'registry' | 'router' | 'clock'>
  readonly #log: PartitionLog
  readonly #calls: ReturnType<typeof defineKeyCalls>
  /** Caches which partitions hold misplaced keys. Keyed by the `config` object, so each change of a topic invalidates its entry. */
  readonly #surveys = new WeakMap<Topic['config'], Survey>()

  constructor(
    node: Pick<Node, 'registry' | 'router' | 'clock' | 'metadata'>,
    log: PartitionLog,
    disk: { readonly refusesWrites: boolean },
  ) {
    this.#node = node
    this.#log = log
    this.#calls = defineKeyCalls(node.router.calls, node, disk)
  }

  async get(request: ValueRequest): Promise<CommittedBatch | undefined> {
    await this.#checkKeys(request, [request.key])
    const batch = await this.#latest(request, request.key)
    return batch?.records[0]!.form === 'tombstone' ? undefined : batch
  }

  async scan(request: TableRequest): Promise<TablePart> {
    const { topic, fromOffset, untilOffset, selection, recordsMax, bytesMax } = request
    if (!hasKeyIndex(topic.config)) throw keyIndexRequired(topic)
    const bounds = { fromOffset, untilOffset, selection, recordsMax, bytesMax }
    return this.#ask(request, this.#calls.table, bounds, untilOffset)
  }

  async partitionsWithMisplacedKeys(topic: Topic): Promise<readonly number[] | undefined> {
    if (!mayHaveStrays(topic)) return []
    const { open, found, patience } = this.#surveyOf(topic)
    await patience
    return open.size === 0 ? found : undefined
  }

  /** Like `Log.append`, for a request with conditions. */
  async append(request: AppendRequest): Promise<AppendReceipt> {
    const { conditions = [], acks } = request
    try {
      await this.#checkKeys(
        request,
        conditions.map(({ key }) => key),
      )
    } catch (refusal) {
      if (!isChangeableRefusal(refusal)) throw refusal
      return this.#log.append({ ...request, refusal })
    }
    return this.#log.append(request, (batch, timeoutMs) => [
      this.#calls.appendIf,
      { batch, conditions, acks, timeoutMs },
    ])
  }

  /** Throws if one of the keys also has a record in a wrong partition, which is possible if the topic got its index later. */
  async #checkKeys({ topic, partition: home, holder }: LogRef, keys: readonly TextOrBytes[]): Promise<void> {
    if (!hasKeyIndex(topic.config)) throw keyIndexRequired(topic)
    if (!mayHaveStrays(topic)) return
    const { running, found } = this.#surveyOf(topic)
    await running
    const others = found.filter((partition) => partition !== home)
    if (others.length * keys.length > STRAY_LOOKUPS_MAX)
      throw new SynodError(
        'key-misplaced',
        `${others.length} partitions of topic '${topic.name}' hold keys of other partitions, which is too many to search.`,
        {
          hint: 'Trim the records from before the key index, or copy the records to a new topic with keyIndex.',
        },
      )
    for (const partition of others)
      for (const key of keys) {
        const stray = await this.#latest({ topic, partition, holder }, key)
        if (stray !== undefined) throw strayRecord(partition, stray.baseOffset, home)
      }
  }

  /** Starts or continues the topic's survey. Its answers are kept, because a leader that has answered accepts no more misplaced keys. */
  #surveyOf(topic: Topic): Survey {
    const survey: Survey = this.#surveys.get(topic.config) ?? {
      open: new Set(topic.partitions.keys()),
      found: [],
    }
    this.#surveys.set(topic.config, survey)
    if (survey.open.size > 0 && survey.running === undefined) {
      survey.running = this.#run(survey, topic).finally(() => delete survey.running)
      survey.patience = waitAtMost(this.#node.clock, SURVEY_WAIT_MS, Promise.allSettled([survey.running]))
    }
    return survey
  }

  /** Asks the partitions that have not answered yet whether they hold misplaced keys. Stops at the first failure. */
  async #run({ open, found }: Survey, topic: Topic): Promise<void> {
    const ask = async (partition: number) => {
      if (await this.#ask({ topic, partition, freshness: LINEARIZABLE }, this.#calls.hasStrays, {}))
        found.push(partition)
      open.delete(partition)
    }
    while (open.size > 0)
      for (const outcome of await Promise.allSettled([...open].slice(0, CONCURRENT_SURVEYS_MAX).map(ask)))
        if (outcome.status === 'rejected') throw outcome.reason
  }

  async #latest(ref: LogRef, key: TextOrBytes): Promise<CommittedBatch | undefined> {
    const keyBase64 = Buffer.from(key).toString('base64')
    return (await this.#ask(ref, this.#calls.latest, { keyBase64 })).batch
  }

  /** Runs the call at the local replica or the leader. A replica that has not caught up is never used, as it may lack newer values. */
  async #ask<Request, Reply>(
    { topic, partition, freshness, holder }: LogRef,
    call: Call<Request & KeyReadCall, Reply>,
    request: Request,
    untilOffset = 0,
  ): Promise<Reply> {
    const { registry, router } = this.#node
    const { group } = topic.partitions[partition]!
    const asked = (isAnyReplica: boolean) => ({ ...request, freshness, holder, isAnyReplica })
    const here = async () => call.run(asked(true), { group, timeoutMs: READ_TIMEOUT_MS })
    const atLeader = () =>
      this.#log.atLeader(topic, partition, call, asked(false), READ_TIMEOUT_MS, { holder })
    const local = registry.get(group, Partition)
    const isLocal = (freshness?.consistency ?? 'local') === 'local'
    const catchUp = isLocal ? local?.replica.readership.beforeRead() : undefined
    if (catchUp !== undefined) await catchUp
    const mayServe = () =>
      isLocal && local?.isCurrent === true && local.highWatermark >= neededEnd(untilOffset, freshness)
    if (mayServe() && mayAnswerForLeader(local!, router))
      return here().catch((error: unknown) => {
        const isOwnFault = (['key-index-behind', 'replica-damaged', 'replica-behind'] as const).some((code) =>
          hasCode(error, code),
        )
        if (!isOwnFault || local!.replica.isLeader) throw error
        return atLeader()
      })
    return atLeader().catch((error: unknown) => {
      if (!isLeaderless(error) || !mayServe()) throw error
      return here()
    })
  }
}

/** An indexed topic that was never changed has had its index from the start. */
function mayHaveStrays({ partitions, revision }: Topic): boolean {
  return partitions.length > 1 && revision > 1
}
