import { isChangeableRefusal, isLeaderless, SynodError, withSideEffects } from '../../base/errors.ts'
import type { Traffic } from '../../base/observability/traffic.ts'
import type { Clock } from '../../base/time/clock.ts'
import type { Holder } from '../../base/pools/holder.ts'
import type { BrokerId } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import {
  isScan,
  readableEnd,
  requireWritableTopic,
  type KafkaProducer,
  type AppendReceipt,
  type AppendRequest,
  type Freshness,
  type Log,
  type ReadRequest,
  type ReadResult,
  type LogPosition,
} from './port/log.ts'
import { isClosedToWriters, type PartitionPlacement, type Topic } from '../../base/topic.ts'
import { replicaDamaged, topicDeleted } from '../../replication/errors.ts'
import type { Placements } from '../../replication/hosting/group-kind.ts'
import type { Registry } from '../../replication/hosting/registry.ts'
import { encodeBatch } from './records/record-batch.ts'
import { encodeSent } from './records/packing.ts'
import { withStartDeadline, type Call } from '../../replication/routing/call.ts'
import type { CallSource, Router } from '../../replication/routing/router.ts'
import type { AppendCompressor } from './append-compressor.ts'
import { recordUnavailable, type BatchSource, type ReadLimits } from './batches/batch-source.ts'
import { payForFailedRead } from './port/archive.ts'
import type { CommittedBatch } from './port/record.ts'
import type { Erased, Erasure } from './compaction/round.ts'
import type { DroppedRange } from './records/compaction-steps.ts'
import { Partition } from './replica/partition.ts'
import { archivedTimeOf, defineRecordCalls, dependsOnEnd, neededEnd } from './record-calls.ts'
import { mayAskOthers, READ_TIMEOUT_MS, ReplicaChoice } from './replica-choice.ts'
import { scanFieldsOf } from './scan/scan.ts'
import type { Scanner } from './scan/scanner.ts'
import { SharedWaits } from './shared-waits.ts'

/** Short, because a page of a closed topic waits this long for a partition without a leader. */
const SEAL_TIMEOUT_MS = 1_500
/** What `batchAt` loads on a miss. */
const PAGE: ReadLimits = { recordsMax: 1_000, bytesMax: 256 * 1024 }

/** Appends to and reads from any partition, wherever its replicas are. */
export class PartitionLog implements Log {
  readonly #registry: Registry
  readonly #router: Router
  readonly #replicas: ReplicaChoice
  readonly #metadata: Placements
  readonly #traffic: Traffic
  readonly #clock: Clock
  readonly #calls: ReturnType<typeof defineRecordCalls>
  readonly #batches: BatchSource
  readonly #scanner: Scanner
  readonly #compressor: AppendCompressor
  readonly #remoteReads: SharedWaits
  readonly #produceTimeoutMs: number
  /** Readers share one call for each partition. Any change of a topic replaces its object, and so empties its entry. */
  readonly #finalEnds = new WeakMap<Topic, Map<number, Promise<number>>>()

  constructor(
    {
      registry,
      router,
      metadata,
      traffic,
      clock,
    }: { registry: Registry; router: Router; metadata: Placements; traffic: Traffic; clock: Clock },
    batches: BatchSource,
    disk: { readonly refusesWrites: boolean },
    produceTimeoutMs: number,
    { scanner, compressor }: { scanner: Scanner; compressor: AppendCompressor },
  ) {
    this.#compressor = compressor
    this.#scanner = scanner
    this.#registry = registry
    this.#router = router
    this.#replicas = new ReplicaChoice(registry, router)
    this.#metadata = metadata
    this.#traffic = traffic
    this.#clock = clock
    this.#batches = batches
    this.#calls = defineRecordCalls(router.calls, registry, disk, scanner)
    this.#remoteReads = new SharedWaits(clock, (request) => this.#readAtLeader(request))
    this.#produceTimeoutMs = produceTimeoutMs
  }

  /** Encodes the records and appends them at the leader. `callOf` can supply a different remote call, such as a conditional append. */
  async append(
    {
      topic,
      partition,
      records,
      idempotency,
      expectedOffset,
      transaction,
      acks,
      refusal,
      holder,
    }: AppendRequest,
    callOf?: (batch: Buffer, timeoutMs: number) => readonly [Call<unknown, AppendReceipt>, unknown],
  ): Promise<AppendReceipt> {
    const { config } = topic
    let batch =
      'fields' in records
        ? encodeSent({ appendedAtMs: 0, idempotency, expectedOffset, transaction }, records, config)
        : encodeBatch({ records, appendedAtMs: 0, idempotency, expectedOffset, transaction })
    if (callOf === undefined && (config.compression === 'gzip' || this.#compressor.waiting.has(topic.id)))
      batch = await this.#compressor.compress(batch, { topic, holder })
    const timeoutMs = this.#produceTimeoutMs
    const other = callOf?.(batch, timeoutMs)
    let call: Call<unknown, AppendReceipt> = other?.[0] ?? this.#calls.append
    // A late write of a key's value could undo a later one. With idempotency, the client's retry makes it a duplicate instead.
    if (holder?.checkAwaited !== undefined && idempotency === undefined) call = withStartDeadline(call)
    const request = other?.[1] ?? {
      batch,
      acks,
      timeoutMs,
      isIdempotent: idempotency !== undefined,
      isShared: false,
    }
    // The code of `this.atLeader` is inlined here, to save an async call on every append.
    const placement = this.#existingPlacement(topic, partition)
    try {
      if (refusal !== undefined) throw refusal
      requireWritableTopic(topic, transaction !== undefined)
      const receipt = await this.#router.atLeader(placement, call, request, timeoutMs, {
        holder,
      })
      if (!receipt.duplicate) this.#traffic.stored(topic.name, receipt.recordCount, batch.length)
      return receipt
    } catch (error) {
      if (idempotency === undefined || (error !== refusal && !isChangeableRefusal(error)))
        throw this.#explained(error, topic, placement)
      const retry = { batch, acks, timeoutMs, isIdempotent: true, isShared: true }
      const receipt = await this.atLeader(topic, partition, this.#calls.findReceipt, retry, timeoutMs, {
        holder,
      })
      if (receipt === null) throw error
      if (receipt === 'other-records')
        throw withSideEffects('An earlier attempt has stored records of this request', error)
      return receipt
    }
  }

  /** Reads from the nearest suitable replica. A read with a selection does not wait for new records here; `SelectedReads` adds that. */
  async read(request: ReadRequest): Promise<ReadResult> {
    const { topic, partition, fromOffset, recordsMax, bytesMax, freshness, isUncommitted } = request
    const placement = placementOf(topic, partition)
    const needed = neededEnd(fromOffset, freshness)
    try {
      return await this.#replicas.nearest(placement.group, needed, freshness, {
        needsEnd: false,
        isUncommitted,
        here: (local) => this.#readHere(local, request),
        atLeader: () => this.#remoteReads.read(placement.group, request),
      })
    } catch (error) {
      payForFailedRead(request.holder, error)
      if (this.#replicas.needsLeader(error, placement, freshness))
        return this.#readAtLeader({ ...request, waitMs: 0 })
      if (!mayAskOthers(error, freshness)) throw error
      const anywhere = {
        fromOffset,
        recordsMax,
        bytesMax,
        waitMs: 0,
        freshness: undefined,
        isAnyReplica: true,
        isUncommitted,
        ...scanFieldsOf(request),
      }
      for await (const read of this.#replicas.askOthers(placement, this.#calls.read, anywhere))
        if (read.nextOffset !== fromOffset && readableEnd(read, isUncommitted) >= needed) return read
      throw replicaDamaged(`The records at offset ${fromOffset} cannot be read`, error)
    }
  }

  /**
   * Returns the batch with the first record at or after a committed offset. In a gap, it may instead return the offset
   * at which the caller should continue. Batches are cached for readers that take a few records at a time.
   */
  batchAt(
    topic: Topic,
    partition: number,
    offset: number,
    holder?: Holder,
  ): Promise<CommittedBatch | number> {
    const fetch = () => this.readCommitted(topic, partition, offset, { ...PAGE, holder })
    return this.#batches.batchAt(placementOf(topic, partition).group, offset, fetch)
  }

  /** What `batchAt` returns, if it is in memory. */
  cachedBatchAt(topic: Topic, partition: number, offset: number): CommittedBatch | undefined {
    return this.#batches.cached(placementOf(topic, partition).group, offset)
  }

  /** The time of the first record at or after a committed offset, in epoch milliseconds. It loads at most one batch, and none from the archive. */
  async appendedAtMs(topic: Topic, partition: number, offset: number): Promise<number | undefined> {
    if (topic.config.archive) {
      const local = this.#registry.get(placementOf(topic, partition).group, Partition)
      const archivedMs = await (local?.isCurrent === true
        ? archivedTimeOf(local, offset)
        : this.atLeader(topic, partition, this.#calls.archivedTime, offset, READ_TIMEOUT_MS))
      if (archivedMs !== null) return archivedMs
    }
    const { batches } = await this.readCommitted(topic, partition, offset, { recordsMax: 1, bytesMax: 1 })
    return batches[0]?.appendedAtMsOf(batches[0].indexAt(offset))
  }

  /** Reads from an offset that is known to be committed, so the result always advances. */
  async readCommitted(
    topic: Topic,
    partition: number,
    fromOffset: number,
    limits: ReadLimits & Pick<ReadRequest, 'selection' | 'scanBytesMax'>,
  ): Promise<ReadResult> {
    const freshness = { consistency: 'local', afterOffset: fromOffset } as const
    const request = { topic, partition, fromOffset, ...limits, freshness, waitMs: 0, signal: undefined }
    const read = await this.read(request).catch((error: unknown) => {
      // Report the missing leader instead of 'replica-behind', which would name an offset that the client never asked for.
      throw error instanceof SynodError && isLeaderless(error.cause) ? error.cause : error
    })
    if (read.nextOffset > fromOffset) return read
    throw recordUnavailable(`Record ${partition}@${fromOffset}`)
  }

  async resolve(
    topic: Topic,
    partition: number,
    position: LogPosition,
    freshness?: Freshness,
    holder?: Holder,
  ): Promise<number> {
    const placement = placementOf(topic, partition)
    if (position.kind === 'offset') return position.offset
    const { group } = placement
    const { resolve } = this.#calls
    const isUncommitted = position.kind === 'end' || (position.kind === 'timestamp' && position.isUncommitted)
    const anywhere = { position, freshness, isAnyReplica: true, isUncommitted, holder }
    try {
      const [offset, downloadedBytes] = await this.#replicas.nearest(
        group,
        neededEnd(0, freshness),
        freshness,
        {
          needsEnd: dependsOnEnd(position),
          isUncommitted,
          here: async () => resolve.run(anywhere, { group, timeoutMs: READ_TIMEOUT_MS }),
          atLeader: () =>
            this.atLeader(topic, partition, resolve, { ...anywhere, isAnyReplica: false }, READ_TIMEOUT_MS, {
              holder,
            }),
        },
      )
      holder?.payForDownload?.(downloadedBytes)
      return offset
    } catch (error) {
      payForFailedRead(holder, error)
      if (this.#replicas.needsLeader(error, placement, freshness))
        return this.resolve(topic, partition, position, { ...freshness, consistency: 'leader' }, holder)
      if (!mayAskOthers(error, freshness)) throw error
      for await (const [offset] of this.#replicas.askOthers(placement, resolve, anywhere)) return offset
      throw error
    }
  }

  finalEnd(topic: Topic, partition: number): Promise<number> {
    invariant(isClosedToWriters(topic), 'Only a closed topic has a final end.')
    const known = this.#finalEnds.get(topic) ?? new Map<number, Promise<number>>()
    this.#finalEnds.set(topic, known)
    let end = known.get(partition)
    if (end === undefined) {
      end = this.atLeader(topic, partition, this.#calls.finalEnd, topic.revision, SEAL_TIMEOUT_MS)
      known.set(partition, end)
      end.catch(() => known.delete(partition))
    }
    return end
  }

  producers(topic: Topic, partition: number, holder?: Holder): Promise<readonly KafkaProducer[]> {
    return this.atLeader(topic, partition, this.#calls.producers, null, READ_TIMEOUT_MS, { holder })
  }

  leaderOf(topic: Topic, partition: number): BrokerId | undefined {
    return this.#router.leaderOf(placementOf(topic, partition).group)
  }

  readableReplicas(topic: Topic, partition: number): readonly BrokerId[] {
    const placement = placementOf(topic, partition)
    const replica = this.#registry.replica(placement.group)
    if (replica?.isLeader === true)
      return replica.paxos
        .progress(this.#clock.moment())
        .flatMap(({ broker, inSync }) => (inSync ? broker : []))
    return this.#router.reachesLeader(placement.group) ? this.#router.replicasOf(placement) : []
  }

  /** Removes the records below `beforeOffset`, and resolves with the new start of the log. See `Partition.trim`. */
  trim(topic: Topic, partition: number, beforeOffset: number): Promise<number> {
    return this.atLeader(topic, partition, this.#calls.trim, beforeOffset, this.#produceTimeoutMs)
  }

  /**
   * Asks the leader to erase keys. Returns undefined while that is in progress: keep calling, because a new
   * leader starts over. The result names a slot. Each replica eventually starts its log after that slot, and
   * then holds neither the erased records nor any that were trimmed earlier.
   */
  async erase(topic: Topic, partition: number, erasure: Erasure): Promise<Erased | undefined> {
    return (await this.atLeader(topic, partition, this.#calls.erase, erasure, READ_TIMEOUT_MS)) ?? undefined
  }

  /** The ranges in which records were removed without being superseded. Elsewhere, a later record of the key has replaced them. */
  dropped(topic: Topic, partition: number): Promise<readonly DroppedRange[]> {
    return this.atLeader(topic, partition, this.#calls.dropped, null, READ_TIMEOUT_MS)
  }

  #readAtLeader(request: ReadRequest): Promise<ReadResult> {
    const { topic, partition, fromOffset, recordsMax, bytesMax, waitMs, freshness, isUncommitted } = request
    const call = {
      fromOffset,
      recordsMax,
      bytesMax,
      waitMs,
      freshness,
      isAnyReplica: false,
      isUncommitted,
      skipsAborted: request.skipsAborted,
      kafkaCodecMax: request.kafkaCodecMax,
      skipsArchiveWait: request.skipsArchiveWait,
      holder: topic.config.archive ? request.holder : undefined,
      ...scanFieldsOf(request),
    }
    const reading = this.atLeader(topic, partition, this.#calls.read, call, waitMs + READ_TIMEOUT_MS, request)
    const pay = call.holder?.payForDownload
    if (pay === undefined) return reading
    return reading.then((read) => {
      pay(read.downloadedBytes ?? 0)
      return read
    })
  }

  #readHere(local: Partition, request: ReadRequest): Promise<ReadResult> {
    const reading = isScan(request) ? this.#scanner.scan(local, request) : local.read(request)
    return reading.then((read) =>
      this.#router.reachesLeader(local.group) ? read : { ...read, isLeaderless: true },
    )
  }

  /** Runs a call at the partition's leader. Throws 'topic-deleted' if the topic no longer exists. */
  async atLeader<Request, Reply>(
    topic: Topic,
    partition: number,
    call: Call<Request, Reply>,
    request: Request,
    timeoutMs: number,
    caller?: CallSource,
  ): Promise<Reply> {
    const placement = this.#existingPlacement(topic, partition)
    try {
      return await this.#router.atLeader(placement, call, request, timeoutMs, caller)
    } catch (error) {
      throw this.#explained(error, topic, placement)
    }
  }

  #existingPlacement(topic: Topic, partition: number): PartitionPlacement {
    const placement = placementOf(topic, partition)
    if (this.#isDeleted(placement)) throw topicDeleted(topic.name)
    return placement
  }

  /** Reports a deleted topic as such, because its partitions would otherwise only seem to lack a leader. */
  #explained(error: unknown, topic: Topic, placement: PartitionPlacement): unknown {
    return isLeaderless(error) && this.#isDeleted(placement) ? topicDeleted(topic.name) : error
  }

  #isDeleted({ group }: PartitionPlacement): boolean {
    return this.#metadata.groupStatus(group) === 'deleted'
  }
}

/** The partition's placement according to `topic`. It may be stale, which is harmless: the router knows where a partition has moved. */
function placementOf(topic: Topic, partition: number): PartitionPlacement {
  const placement = topic.partitions[partition]
  invariant(placement?.partition === partition, 'The partition exists in the topic.', partition)
  return placement
}
