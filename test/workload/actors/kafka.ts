import type { SynodRecord } from 'synod-client'
import { KAFKA_ERROR } from '../../../src/api/kafka/wire/errors.ts'
import type { ApiName, Decoded, Request, Sparse } from '../../../src/api/kafka/wire/messages.ts'
import { RETRIED, type KafkaLink } from '../../api/kafka/support/link.ts'
import { GZIPPED, recordBatch } from '../../api/kafka/support/record-batches.ts'
import { upTo } from '../../support/lists.ts'
import type { Entry } from '../model.ts'
import { Failure, LATE_MS_MAX, sleep, type Client, type Stage } from '../stage.ts'
import { jobOf } from './workers.ts'

const TRANSACTIONAL = 16
const GROUP = 'kafka-groups'
const INSTANCE = 'owner'
const VERSIONS = { 1: { produce: 11, offsets: 4, end: 4 }, 2: { produce: 12, offsets: 5, end: 5 } }
const FENCED: readonly number[] = [KAFKA_ERROR.INVALID_PRODUCER_EPOCH, KAFKA_ERROR.PRODUCER_FENCED]
const REPEATED = new Set([
  ...RETRIED,
  KAFKA_ERROR.UNSTABLE_OFFSET_COMMIT,
  KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION,
])
const REPLACED: readonly number[] = [
  KAFKA_ERROR.UNKNOWN_MEMBER_ID,
  KAFKA_ERROR.ILLEGAL_GENERATION,
  KAFKA_ERROR.FENCED_INSTANCE_ID,
  KAFKA_ERROR.REBALANCE_IN_PROGRESS,
]
const FINAL = new Set([
  ...FENCED,
  ...REPLACED,
  KAFKA_ERROR.INVALID_TXN_STATE,
  KAFKA_ERROR.TRANSACTION_ABORTABLE,
])

/** What the processes with one transactional id share. Only the id's epoch keeps them apart. */
interface Seat {
  readonly id: string
  /** Set while it believes that it owns partition 0 of the inputs. */
  claim?: { readonly memberId: string; readonly generationId: number } | undefined
  wantsGroup: boolean
  readonly joinsAtMs: number
  latest?: KafkaClient
  /** When the latest successful InitProducerId without a previous epoch began. */
  fencedBeforeMs: number
}

/** A request has failed permanently, so the transaction cannot go on. */
class GiveUp extends Error {
  readonly errorCode: number

  constructor(errorCode: number) {
    super(`Kafka error ${errorCode}`)
    this.errorCode = errorCode
  }
}

/** Two Kafka clients. They write transactions, take a group from each other, or both: then they copy inputs exactly once. */
export function startKafka(stage: Stage): void {
  const seats = ['a', 'b'].map((name): Seat => ({
    id: `${stage.inputs}-${name}`,
    wantsGroup: false,
    joinsAtMs: performance.now() + stage.consumerDelayMs,
    fencedBeforeMs: 0,
  }))
  if (stage.has(GROUP)) stage.groups.set(GROUP, ({ partition }) => partition === 0)
  for (const seat of seats) new KafkaClient(stage, seat, seats).start()
}

/** Even an empty group has a deadline, for which its coordinator keeps writing. */
export async function deleteKafkaGroup(stage: Stage): Promise<void> {
  const link = stage.connectKafka()
  const groupId = `${stage.inputs}-${GROUP}`
  await stage.until(async () => {
    await link.call('LeaveGroup', { groupId, members: [{ groupInstanceId: INSTANCE }] }, 3)
    const response = await link.call('DeleteGroups', { groupsNames: [groupId] }, 2)
    link.close()
    const isGone = [0, KAFKA_ERROR.GROUP_ID_NOT_FOUND].includes(response?.results[0]!.errorCode ?? -1)
    return isGone ? undefined : `DeleteGroups gets ${JSON.stringify(response)}`
  })
}

class KafkaClient {
  readonly #stage: Stage
  readonly #seat: Seat
  readonly #seats: readonly Seat[]
  readonly #link: KafkaLink
  readonly #http: Client
  readonly #groupId: string
  #producer: { readonly producerId: number; readonly producerEpoch: number } | undefined
  #initAtMs = 0
  #seqs = new Map<string, number>()
  /** The position after its last commit, which it trusts for as long as it has this claim. */
  #next: { readonly claim: Seat['claim']; readonly offset: number } | undefined
  #isDead = false

  constructor(stage: Stage, seat: Seat, seats: readonly Seat[]) {
    this.#stage = stage
    this.#seat = seat
    this.#seats = seats
    this.#link = stage.connectKafka()
    this.#http = stage.connect()
    this.#groupId = `${stage.inputs}-${GROUP}`
  }

  start(): void {
    this.#seat.latest = this
    const run = () => this.#run().finally(() => this.#link.close())
    this.#stage.spawn('Kafka client', run, !this.#stage.has(GROUP))
  }

  async #run(): Promise<void> {
    const [stage, seat] = [this.#stage, this.#seat]
    const isNeeded = () => !this.#isDead && !stage.signal.aborted && (stage.isLoading || stage.has(GROUP))
    for (let isSound = false; isNeeded(); await stage.rest(stage.plan.pauseMs)) {
      const { lostCount } = this.#link
      try {
        if (!isSound && stage.has('kafka-transactions')) await this.#init()
        isSound = await this.#turn()
      } catch (error) {
        if (!(error instanceof GiveUp)) throw error
        isSound = false
        if (REPLACED.includes(error.errorCode)) seat.claim = undefined
        if (FENCED.includes(error.errorCode) && seat.latest !== this) return
        if (FENCED.includes(error.errorCode)) this.#producer = undefined
      }
      // A paused broker may yet run a request that protocol 1 cannot tell from one of the next transaction.
      if (stage.plan.protocol === 1 && this.#link.lostCount > lostCount) isSound = false
    }
  }

  async #init(): Promise<void> {
    const startMs = performance.now()
    const request = { transactionalId: this.#seat.id, transactionTimeoutMs: this.#stage.plan.transactionMs }
    const { producerId, producerEpoch } = await this.#request('InitProducerId', 5, {
      ...request,
      ...this.#producer,
    })
    if (this.#producer === undefined) this.#seat.fencedBeforeMs = Math.max(this.#seat.fencedBeforeMs, startMs)
    this.#producer = { producerId, producerEpoch }
    this.#initAtMs = performance.now()
    this.#seqs.clear()
    this.#next = undefined
  }

  /** Returns whether the producer can go on without `#init`. */
  async #turn(): Promise<boolean> {
    const [stage, seat] = [this.#stage, this.#seat]
    if (!stage.has(GROUP)) return this.#transact([], undefined)
    if (performance.now() < seat.joinsAtMs)
      return !stage.has('kafka-transactions') || this.#transact([], undefined)
    if (seat.wantsGroup || this.#seats.every(({ claim }) => claim === undefined)) await this.#takeGroup()
    const { claim } = seat
    if (claim === undefined) return true
    const inputs = await this.#read(this.#next?.claim === claim ? this.#next.offset : await this.#position())
    if (inputs.length === 0) return true
    const jobs = inputs.map((record) => jobOf(GROUP, stage.model.saw(record)))
    const next = { claim, offset: inputs.at(-1)!.offset + 1 }
    this.#next = undefined
    if (stage.has('kafka-transactions')) return this.#transact(jobs, next)
    for (const job of jobs) stage.model.handled.add(job)
    this.#disturb()
    await this.#request('OffsetCommit', 8, this.#commitOf(next))
    this.#next = next
    stage.met(stage.inputs, GROUP)
    return true
  }

  async #transact(jobs: readonly string[], next: { claim: Seat['claim']; offset: number } | undefined) {
    const stage = this.#stage
    const { model, plan, random } = stage
    const isFenced = this.#initAtMs < this.#seat.fencedBeforeMs
    const hidden = { showsFromMs: Infinity }
    const entries = [
      ...jobs.map((job) => stage.draft({ ...hidden, topic: stage.outputs, job })),
      ...upTo(stage.isLoading ? random.integer(2) + (next ? 0 : 1) : 0).map(() => stage.draft(hidden)),
    ]
    if (entries.length === 0) return true
    for (const entry of entries) entry.batch = entries.map(({ id }) => id)
    const places = new Set(entries.map(({ topic, partition }) => `${topic}/${partition}`))
    for (const place of places)
      await this.#write(entries.filter(({ topic, partition }) => `${topic}/${partition}` === place))
    if (next !== undefined) await this.#stagePosition(next)
    this.#disturb()

    const committed = !stage.chance(plan.abortRate)
    if (committed) for (const entry of entries) entry.showsFromMs = performance.now()
    const request = { ...this.#fields, committed }
    const { producerId, producerEpoch } = await this.#request('EndTxn', VERSIONS[plan.protocol].end, request)
    model.demand(!isFenced || !committed, 'transaction', `a fenced producer has committed ${entries[0]!.id}`)
    if (plan.protocol === 2) [this.#producer, this.#seqs] = [{ producerId, producerEpoch }, new Map()]
    model.settle(entries[0]!, committed ? 'stored' : 'absent')
    if (!committed) return true
    this.#next = next
    for (const { topic } of entries) stage.met(topic, 'kafka-transactions')
    if (next !== undefined) for (const topic of stage.run.topics) stage.met(topic, GROUP)
    return true
  }

  get #fields() {
    return { transactionalId: this.#seat.id, ...this.#producer! }
  }

  /** The entries are in one partition. */
  async #write(entries: readonly Entry[]): Promise<void> {
    const { topic: name, partition: index } = entries[0]!
    const { transactionalId, producerId: id, producerEpoch: epoch } = this.#fields
    const { protocol } = this.#stage.plan
    if (protocol === 1)
      await this.#request('AddPartitionsToTxn', 3, {
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: id,
        v3AndBelowProducerEpoch: epoch,
        v3AndBelowTopics: [{ name, partitions: [index] }],
      })
    const seq = this.#seqs.get(`${name}/${index}`) ?? 0
    this.#seqs.set(`${name}/${index}`, seq + entries.length)
    // Every other batch is compressed, and so is stored packed.
    const packing = (seq + epoch) % 2 === 0 ? GZIPPED : { attributes: 0 }
    const records = recordBatch(
      entries.map((entry) => ({
        key: entry.key,
        value: this.#stage.has('schemas') ? JSON.stringify([entry.id]) : entry.id,
        timestamp: Date.now(),
      })),
      { ...packing, producer: { id, epoch, seq }, attributes: TRANSACTIONAL | packing.attributes },
    )
    const request = { transactionalId, acks: -1, topicData: [{ name, partitionData: [{ index, records }] }] }
    const { responses } = await this.#request('Produce', VERSIONS[protocol].produce, request)
    const { baseOffset } = responses[0]!.partitionResponses[0]!
    for (const [at, entry] of entries.entries()) entry.offset = baseOffset + at
  }

  async #stagePosition(next: { claim: Seat['claim']; offset: number }): Promise<void> {
    const { protocol } = this.#stage.plan
    if (protocol === 1) await this.#request('AddOffsetsToTxn', 3, { ...this.#fields, groupId: this.#groupId })
    await this.#request('TxnOffsetCommit', VERSIONS[protocol].offsets, {
      ...this.#fields,
      ...this.#commitOf(next),
    })
  }

  #commitOf({ claim, offset }: { claim: Seat['claim']; offset: number }) {
    return {
      groupId: this.#groupId,
      groupInstanceId: INSTANCE,
      memberId: claim!.memberId,
      generationIdOrMemberEpoch: claim!.generationId,
      topics: [{ name: this.#stage.inputs, partitions: [{ partitionIndex: 0, committedOffset: offset }] }],
    }
  }

  /** The former owner goes on until its next commit fails. */
  async #takeGroup(): Promise<void> {
    this.#seat.wantsGroup = false
    const member = { groupId: this.#groupId, groupInstanceId: INSTANCE }
    const { memberId, generationId } = await this.#request('JoinGroup', 5, {
      ...member,
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 1_000,
      protocolType: 'copier',
      protocols: [{ name: 'only' }],
    })
    await this.#request('SyncGroup', 3, { ...member, memberId, generationId })
    this.#seat.claim = { memberId, generationId }
  }

  async #position(): Promise<number> {
    const topics = [{ name: this.#stage.inputs, partitionIndexes: [0] }]
    const found = await this.#request('OffsetFetch', 7, {
      groupId: this.#groupId,
      topics,
      requireStable: true,
    })
    return Math.max(0, found.topics[0]!.partitions[0]!.committedOffset)
  }

  async #read(from: number): Promise<readonly SynodRecord[]> {
    const stage = this.#stage
    const limit = stage.isLoading ? 3 : 100
    const path = `/v1/topics/${stage.inputs}/partitions/0/records?from=${from}&limit=${limit}&wait=1s`
    const page = await stage.attempt(this.#http.get(path, { signal: stage.signal }), 'offset-trimmed')
    if (page instanceof Failure) {
      const logStart = Number(page.problem?.['logStart'])
      return logStart > from ? this.#read(logStart) : []
    }
    const { records, nextOffset } = page as { records: SynodRecord[]; nextOffset: number }
    return records.length === 0 && nextOffset > from ? this.#read(nextOffset) : records
  }

  #disturb(): void {
    const [stage, seat] = [this.#stage, this.#seat]
    if (stage.chance(stage.plan.rebalanceRate)) this.#seats.find((other) => other !== seat)!.wantsGroup = true
    if (seat.latest !== this || !stage.chance(stage.plan.restartRate)) return
    this.#isDead = stage.random.chance(0.3)
    new KafkaClient(stage, seat, this.#seats).start()
  }

  /** Retries like a Kafka client. It gives up on some requests, which then arrive late. Error: `GiveUp`. */
  async #request<Name extends ApiName>(name: Name, version: number, request: Sparse<Request<Name>>) {
    const stage = this.#stage
    const { stallRate, transactionMs, protocol } = stage.plan
    if (stage.chance(stallRate)) await sleep(stage.random.between(0, 2 * transactionMs))
    // Protocol 1 cannot detect a late TxnOffsetCommit whose connection stays open.
    const mayBeLate =
      name === 'Produce' || name === 'EndTxn' || (name === 'TxnOffsetCommit' && protocol === 2)
    if (mayBeLate && stage.mishap('late')) {
      if (name === 'EndTxn' && protocol === 1 && stage.random.chance(0.5)) {
        // After a change of coordinator, the late request is on a connection that has not seen its transaction.
        this.#link.close()
        await this.#link.call('ApiVersions', {}, 0)
      }
      this.#link.abandon(
        name,
        request,
        version,
        stage.random.between(0, stage.random.pick([100, LATE_MS_MAX])),
      )
    }
    for (; ; await sleep(50)) {
      if (this.#isDead || stage.signal.aborted) throw new GiveUp(0)
      const response: Decoded<Name, 'response'> | undefined = await this.#link.call(name, request, version)
      if (response === undefined) continue
      const errorCode = errorCodeIn(response)
      if (errorCode === 0) return response
      if (errorCode !== KAFKA_ERROR.CONCURRENT_TRANSACTIONS) this.#link.close()
      if (REPEATED.has(errorCode)) continue
      const isClosed = errorCode === KAFKA_ERROR.POLICY_VIOLATION && stage.has('closing')
      stage.model.demand(
        isClosed || FINAL.has(errorCode),
        'rejection',
        `${name} got ${JSON.stringify(response)}`,
      )
      throw new GiveUp(errorCode)
    }
  }
}

/** The first error code at any depth. Each request here is about one partition. */
function errorCodeIn(response: unknown): number {
  return Number(/rrorCode":(-?[1-9]\d*)/.exec(JSON.stringify(response))?.[1] ?? 0)
}
