import { CLUSTER_OWNER } from '../../../src/services/access/owner.ts'
import type { Ports } from '../../../src/api/service/ports.ts'
import { ProducerSession } from '../../../src/api/service/transactions/producer-session.ts'
import { hasCode, SynodError } from '../../../src/base/errors.ts'
import type { GroupId } from '../../../src/base/ids.ts'
import type { KafkaClaim } from '../../../src/services/groups/port/kafka.ts'
import { kafkaIdempotency } from '../../../src/services/log/port/record.ts'
import type { TransactionRef } from '../../../src/services/log/port/transaction.ts'
import type { TransactionalProducer } from '../../../src/services/transactions/port/transactions.ts'
import type { SimulatedBroker } from '../brokers/broker/broker.ts'
import { rejectionOf } from '../brokers/broker/connection.ts'
import type { CopierGroup } from './group.ts'
import type { Attempt } from './oracle.ts'
import { HOLDER, RETRY_MS, type TransactionStage } from './stage.ts'

/** What the processes with one transactional id share. Only the id's epoch keeps them apart. */
export interface Seat {
  readonly id: string
  readonly group: CopierGroup
  claim: KafkaClaim | undefined
  /** The latest process. */
  worker: CopyWorker | undefined
  /** Counts the starts and ends of `init` calls. */
  moment: number
  /** Of the latest successful `init` that names no previous epoch: the moment of its start. */
  fencedBefore: number
  rebalance(): void
}

interface Connection {
  readonly broker: SimulatedBroker
  readonly session: ProducerSession
  hasSerial: boolean
}

type Call<Value> = (ports: Ports, connection: Connection) => Promise<Value>

/** The transaction cannot go on. */
class GiveUp extends Error {}

/** A Kafka producer that copies the next input in each transaction: it writes some records, and commits the position. */
export class CopyWorker {
  readonly #stage: TransactionStage
  readonly #seat: Seat
  #connection: Connection
  #producer: TransactionalProducer | undefined
  #initMoment = 0
  #seqs = [0, 0]
  #next: { readonly claim: KafkaClaim; readonly input: number } | undefined
  #isDead = false

  constructor(stage: TransactionStage, seat: Seat) {
    this.#stage = stage
    this.#seat = seat
    this.#connection = this.#connect()
    seat.worker = this
    stage.spawn(() => this.#run())
  }

  async #run(): Promise<void> {
    const [stage, seat] = [this.#stage, this.#seat]
    for (let isSound = false; !stage.clients.isOver && !this.#isDead; await stage.rest()) {
      const { claim } = seat
      try {
        if (!isSound) await this.#init()
        isSound = claim === undefined || (await this.#copy(claim))
      } catch (error) {
        if (!(error instanceof GiveUp)) throw error
        isSound = false
        if (!hasCode(error.cause, 'producer-fenced')) continue
        if (seat.worker !== this) return
        this.#producer = undefined
      }
    }
  }

  async #init(): Promise<void> {
    const seat = this.#seat
    const { id } = seat
    const previous = this.#producer && { producerId: this.#producer.producerId, epoch: this.#producer.epoch }
    const request = {
      id,
      timeoutMs: this.#stage.swarm.timeoutMs,
      previous,
      owner: CLUSTER_OWNER,
      holder: HOLDER,
    }
    const started = ++seat.moment
    this.#producer = {
      id,
      owner: CLUSTER_OWNER,
      holder: HOLDER,
      ...(await this.#request(({ transactions }) => transactions.init(request))),
    }
    this.#initMoment = ++seat.moment
    if (previous === undefined) seat.fencedBefore = Math.max(seat.fencedBefore, started)
    this.#seqs = [0, 0]
    this.#next = undefined
  }

  /** Returns whether the producer can go on without `init`. */
  async #copy(claim: KafkaClaim): Promise<boolean> {
    const { random, swarm, oracle } = this.#stage
    const seat = this.#seat
    const isFenced = this.#initMoment < seat.fencedBefore
    const input = this.#next?.claim === claim ? this.#next.input : await seat.group.position()
    const attempt = oracle.begin(input, 1 + random.integer(3))
    this.#next = undefined
    const isSound = await this.#write(attempt, claim).then(
      () => true,
      (error: unknown) => (error instanceof GiveUp ? false : Promise.reject(error as Error)),
    )
    this.#disturb()
    attempt.isWanted = isSound && !random.chance(swarm.abortRate)
    await this.#end(attempt.isWanted)
    attempt.outcome = attempt.isWanted ? 'committed' : 'aborted'
    oracle.demand(
      !isFenced || !attempt.isWanted,
      `${attempt.name} has committed, although its producer was fenced`,
    )
    if (attempt.isWanted) this.#next = { claim, input: input + 1 }
    return isSound
  }

  async #write(attempt: Attempt, claim: KafkaClaim): Promise<void> {
    const [stage, seat] = [this.#stage, this.#seat]
    const { producerId, epoch } = this.#producer!
    for (let index = 0; index < attempt.size; index++) {
      const partition = stage.random.integer(2)
      const idempotency = kafkaIdempotency(producerId, epoch, this.#seqs[partition]!++)
      const value = `${attempt.name}/${index}`
      const append = (ports: Ports, transaction: TransactionRef) =>
        stage.append(ports, { partition, idempotency, transaction, value })
      const offset = await this.#writeTo(stage.topic!.partitions[partition]!.group, append, true)
      attempt.receipts.push({ partition, offset })
    }
    const shard = await stage.insist((ports) => seat.group.participant(ports))
    const commit = (ports: Ports, transaction: TransactionRef) =>
      seat.group.stage(ports, claim, (attempt.work as number) + 1, transaction)
    if (await this.#writeTo(shard, commit, false)) return
    if (seat.claim === claim) seat.claim = undefined
    throw new GiveUp()
  }

  /** Protocol 1 cannot tell a late commit of offsets from a new one, in Kafka neither. So that request is never late. */
  async #writeTo<Value>(
    participant: GroupId,
    write: (ports: Ports, transaction: TransactionRef) => Promise<Value>,
    hasSeq: boolean,
  ): Promise<Value> {
    const stage = this.#stage
    const { protocol, lateRate, isForgetful } = stage.swarm
    const producer = this.#producer!
    if (protocol === 1)
      await this.#request(async ({ transactions }, connection) => {
        await connection.session.add(transactions, producer, [participant])
        connection.hasSerial = true
      })
    const mayRepeat = hasSeq || !isForgetful
    const call: Call<Value> = async (ports, { session }) => {
      const transaction = await session.forWrite(ports.transactions, producer, [participant], protocol)
      // The gateway's own call to the participant can be late too.
      if (mayRepeat && stage.mishap(lateRate)) {
        stage.later(() => stage.ask((other) => write(other, transaction)))
        if (stage.mishap(0.2)) throw new SynodError('request-timeout', 'The client gives up.')
      }
      return write(ports, transaction).catch((error: unknown) => {
        if (!hasCode(error, 'transaction-ended')) throw error
        session.forgetEnlisted()
        throw new SynodError('transaction-busy', 'The gateway lets the client retry.')
      })
    }
    return this.#request(call, () => hasSeq || (protocol === 2 && mayRepeat))
  }

  /** Under protocol 1, a late end stays undetected if it is the first request of its connection. */
  async #end(isCommit: boolean): Promise<void> {
    const { protocol } = this.#stage.swarm
    const producer = this.#producer!
    const next = await this.#request(
      ({ transactions }, { session }) => session.end(transactions, producer, isCommit, protocol),
      ({ hasSerial }) => protocol === 2 || hasSerial,
    )
    this.#producer = { ...producer, ...next }
    if (protocol === 2) this.#seqs = [0, 0]
  }

  #disturb(): void {
    const [stage, seat] = [this.#stage, this.#seat]
    if (stage.mishap(stage.swarm.rebalanceRate)) seat.rebalance()
    if (seat.worker !== this || !stage.mishap(stage.swarm.restartRate)) return
    this.#isDead = stage.random.chance(0.3)
    seat.worker = new CopyWorker(stage, seat)
  }

  /** Retries like a Kafka client. Error: `GiveUp`. */
  async #request<Value>(call: Call<Value>, mayBeLate = (_connection: Connection) => true): Promise<Value> {
    const stage = this.#stage
    const { stallRate, lateRate, timeoutMs } = stage.swarm
    if (stage.mishap(stallRate)) await stage.sleep(stage.random.between(0, 2 * timeoutMs))
    for (;;) {
      if (this.#isDead) throw new GiveUp()
      const connection = this.#connection
      const send = () => connection.broker.ask((ports) => call(ports, connection))
      if (mayBeLate(connection) && stage.mishap(lateRate)) stage.later(send)
      else
        try {
          return await send()
        } catch (error) {
          if (isFinal(error)) throw new GiveUp('The request has failed.', { cause: error })
          await stage.sleep(RETRY_MS)
          if (hasCode(error, 'transaction-busy')) continue
        }
      this.#connection = this.#connect()
    }
  }

  #connect(): Connection {
    const { clients, random } = this.#stage
    return { broker: clients.anyBroker(random), session: new ProducerSession(), hasSerial: false }
  }
}

function isFinal(error: unknown): boolean {
  if (hasCode(error, 'transaction-ended')) return error.facts['isStale'] !== true
  return ['producer-fenced', 'sequence-gap', 'request-timeout'].includes(rejectionOf(error).code)
}
