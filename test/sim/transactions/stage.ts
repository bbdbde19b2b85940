import type { Ports } from '../../../src/api/service/ports.ts'
import type { Topic } from '../../../src/base/topic.ts'
import type { AppendRequest } from '../../../src/services/log/port/log.ts'
import { textRecord } from '../../support/cluster.ts'
import type { Random } from '../../support/random.ts'
import { rejectionOf } from '../brokers/broker/connection.ts'
import type { Clients } from '../brokers/clients/clients.ts'
import { sleep } from '../brokers/context.ts'
import { TransactionOracle } from './oracle.ts'
import type { TransactionsSwarm } from './swarm.ts'

export const HOLDER = { group: 'simulator', caller: '', isAdmin: false }
export const RETRY_MS = 50

type Write = Pick<AppendRequest, 'partition' | 'idempotency' | 'transaction'> & { readonly value: string }

/** What the clients of transactions share. */
export class TransactionStage {
  readonly clients: Clients
  readonly swarm: TransactionsSwarm
  readonly random: Random
  readonly oracle: TransactionOracle
  topic: Topic | undefined
  runningCount = 0

  constructor(clients: Clients, swarm: TransactionsSwarm, random: Random) {
    this.clients = clients
    this.swarm = swarm
    this.random = random
    this.oracle = new TransactionOracle(clients.context.judge)
  }

  /** Mishaps end with the other faults. */
  mishap(rate: number): boolean {
    return !this.clients.context.isHealed && this.random.chance(rate)
  }

  sleep(delayMs: number): Promise<void> {
    return sleep(this.clients.context, delayMs)
  }

  /** The time between two transactions. After the faults, the rest of the run is long. */
  rest(): Promise<void> {
    return this.sleep(this.random.exponential(this.clients.context.isHealed ? 1_500 : 20))
  }

  spawn(run: () => Promise<unknown>): void {
    this.runningCount++
    run().then(
      () => this.runningCount--,
      (error: unknown) => this.clients.context.failed(error),
    )
  }

  /** Runs a request late. The client does not wait for its response. */
  later(request: () => Promise<unknown>): void {
    this.spawn(async () => {
      await this.sleep(this.random.between(0, this.random.pick([100, 600])))
      await request().catch(rejectionOf)
    })
  }

  ask<Value>(call: (ports: Ports) => Promise<Value>): Promise<Value> {
    return this.clients.anyBroker(this.random).ask(call)
  }

  async insist<Value>(call: (ports: Ports) => Promise<Value>): Promise<Value> {
    for (; ; await this.sleep(RETRY_MS))
      try {
        return await this.ask(call)
      } catch (error) {
        rejectionOf(error)
      }
  }

  topicAt(ports: Ports): Topic {
    return this.clients.asKnownTo(ports, this.topic!)
  }

  async append(ports: Ports, { value, ...write }: Write): Promise<number> {
    const request = { topic: this.topicAt(ports), records: [textRecord(value)], expectedOffset: undefined }
    return (await ports.log.append({ ...request, ...write, acks: 'majority' })).baseOffset!
  }
}
