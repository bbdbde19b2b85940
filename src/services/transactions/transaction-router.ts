import { createHash } from 'node:crypto'
import { ignoreExpected } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import type { Holder } from '../../base/pools/holder.ts'
import type { PartitionPlacement } from '../../base/topic.ts'
import type { Node } from '../../replication/node.ts'
import type { Call } from '../../replication/routing/call.ts'
import type { Shards } from '../../replication/shards/shards.ts'
import { ownerKey } from '../access/owner.ts'
import type { TransactionRef } from '../log/port/transaction.ts'
import type { TransactionCoordinator } from './coordinator.ts'
import { ANY_OWNER, type ProducerGrant, type ProducerCommand, type Verdict } from './machine/commands.ts'
import { groupsBytes, ID_PREFIX } from './machine/id-table.ts'
import { offsetsKey, partitionsAmong } from './ownership.ts'
import {
  TRANSACTION_LIMITS,
  TRANSACTION_SHARDS,
  type ShardCut,
  type BeginRequest,
  type EndRequest,
  type InitRequest,
  type OffsetsTarget,
  type ProducerEpoch,
  type ShardInfo,
  type SingleTransaction,
  type TransactionalProducer,
  type Transactions,
  type TransactionStatus,
  type TransactionSummary,
  type UnfinishedQuery,
  type UnfinishedTransaction,
} from './port/transactions.ts'
import { refusalError, unconfirmedTransaction } from './refusals.ts'
import { defineShardCalls, type ShardCalls } from './shard-calls.ts'

/** Finds the shard of an id, and runs calls at its coordinator. */
export class TransactionRouter implements Transactions {
  readonly #node: Node
  readonly #shards: Shards<TransactionCoordinator>
  readonly #calls: ShardCalls

  constructor(node: Node, shards: Shards<TransactionCoordinator>) {
    this.#node = node
    this.#shards = shards
    this.#calls = defineShardCalls(shards, node)
  }

  newProducerId(): number {
    return 1 + Number(sha256(this.#node.newId()).readBigUInt64BE() >> 12n)
  }

  async coordinatorOf(id: string): Promise<ShardInfo> {
    const shards = await this.#shards.create()
    return this.#locationOf(shards[shardOfId(ID_PREFIX.kafka + id)]!)
  }

  async init({
    id,
    timeoutMs,
    expiryMs,
    previous,
    owner,
    mayTakeOver,
    holder,
  }: InitRequest): Promise<ProducerEpoch> {
    const takesFrom = mayTakeOver === true ? ANY_OWNER : undefined
    const fields = { ...this.#withFreshId(ID_PREFIX.kafka + id), account: accountOf(holder), owner }
    const { producerId, epoch } = accept(
      await this.#run({ kind: 'init', ...fields, takesFrom, timeoutMs, expiryMs, previous }, holder),
    )
    return { producerId, epoch }
  }

  async enlist(
    producer: TransactionalProducer,
    participants: readonly GroupId[],
    groups: readonly OffsetsTarget[] = [],
  ): Promise<TransactionRef> {
    const command = {
      kind: 'enlist',
      ...fieldsOf(producer),
      participants,
      groups: offsetsKeys(groups),
    } as const
    return refOf(accept(await this.#run(command, producer.holder)))
  }

  async verify(
    producer: TransactionalProducer,
    participants: readonly GroupId[],
    groups: readonly OffsetsTarget[] = [],
  ): Promise<TransactionRef> {
    const request = { ...fieldsOf(producer), participants }
    const verdict =
      groups.length === 0
        ? await this.#ask(shardOfId(request.id), this.#calls.verify, request, producer.holder)
        : await this.#run(
            { kind: 'enlist', ...request, groups: offsetsKeys(groups), addsOnlyGroups: true },
            producer.holder,
          )
    return refOf(accept(verdict ?? 'unknown-producer'))
  }

  async end(producer: TransactionalProducer, { isCommit, serial }: EndRequest): Promise<ProducerEpoch> {
    const fields = fieldsOf(producer)
    const command = { kind: 'end', ...fields, ...this.#withFreshId(fields.id), isCommit, serial } as const
    const { producerId, epoch } = accept(await this.#run(command, producer.holder))
    return { producerId, epoch }
  }

  async begin({
    idempotency,
    participants,
    owner,
    holder,
  }: BeginRequest): Promise<SingleTransaction | { receipts: string }> {
    const name = idempotency?.key ?? this.#node.newId()
    const request = this.#withFreshId(ID_PREFIX.single + digestText(sha256(name)))
    const fingerprint = idempotency && digestText(idempotency.fingerprint)
    const command = {
      kind: 'begin',
      ...request,
      account: accountOf(holder),
      owner,
      participants,
      fingerprint,
    } as const
    const { receipts, ...begun } = accept(await this.#run(command, holder))
    if (receipts !== undefined) return { receipts }
    const end = (isCommit: boolean, text?: string) =>
      this.#run({ kind: 'end', ...request, ...begun, isCommit, receipts: text }, holder)
    return {
      transaction: refOf(begun),
      async commit(text) {
        const verdict = await end(true, idempotency && text)
        if (typeof verdict !== 'string') return
        // The coordinator forgets a finished transaction that has no idempotency key. So if it does not know this one, an earlier attempt
        // of this commit may have succeeded and lost its reply. Report the outcome as unknown.
        const isForgotten =
          idempotency === undefined && (verdict === 'unknown-producer' || verdict === 'stale')
        throw isForgotten ? unconfirmedTransaction() : refusalError('not-open')
      },
      abort: async () => void (await end(false).catch(ignoreExpected)),
    }
  }

  async cut(holder: Holder): Promise<ShardCut[]> {
    const shards = await this.#shards.all()
    return Promise.all(shards.map((shard) => this.#shards.limited(shard, this.#calls.cut, null, holder)))
  }

  async describe(id: string, holder: Holder): Promise<TransactionStatus | undefined> {
    const key = ID_PREFIX.kafka + id
    const found = await this.#ask(shardOfId(key), this.#calls.describe, key, holder)
    if (found === undefined) return undefined
    const { participants, ...status } = found
    return { ...status, partitions: partitionsAmong(this.#node.metadata, participants) }
  }

  async *unfinished(
    { topic, after }: UnfinishedQuery,
    holder: Holder,
  ): AsyncGenerator<UnfinishedTransaction[]> {
    const isWanted = ({ partitions, groups }: UnfinishedTransaction) =>
      topic === undefined || [...partitions, ...groups].some((each) => each.topic === topic)
    let afterSerial = after?.serial ?? 0
    for (const shard of (await this.#shards.all()).slice(after === undefined ? 0 : shardOfRef(after))) {
      for (let hasMore = true; hasMore;) {
        const reply = await this.#shards.limited(shard, this.#calls.unfinished, afterSerial, holder)
        yield reply.transactions.filter(isWanted)
        hasMore = reply.hasMore
        afterSerial = hasMore ? reply.transactions.at(-1)!.serial : 0
      }
    }
  }

  find(transaction: TransactionRef, holder: Holder): Promise<UnfinishedTransaction | undefined> {
    return this.#ask(shardOfRef(transaction), this.#calls.find, refOf(transaction), holder)
  }

  async abort(transaction: TransactionRef, holder: Holder): Promise<boolean> {
    return (await this.#ask(shardOfRef(transaction), this.#calls.abort, refOf(transaction), holder)) ?? false
  }

  async *list(isWanted: (shard: ShardInfo) => boolean, holder: Holder): AsyncGenerator<TransactionSummary[]> {
    const shards = (await this.#shards.all()).filter((shard) => isWanted(this.#locationOf(shard)))
    for (const shard of shards) {
      let parts: number | undefined
      for (let part = 0; part < (parts ?? 1); part++) {
        const reply = await this.#shards.limited(shard, this.#calls.list, { part, parts }, holder)
        yield reply.summaries
        parts = reply.parts
      }
    }
  }

  async abortAll(holder: Holder): Promise<void> {
    const shards = (await this.#shards.all().catch(ignoreExpected)) ?? []
    const abort = (shard: PartitionPlacement) =>
      this.#shards.limited(shard, this.#calls.abortAll, accountOf(holder), holder)
    await Promise.all(shards.map((shard) => abort(shard).catch(ignoreExpected)))
  }

  /** For each transaction, whether its coordinator has forgotten it. False if the coordinator is unreachable. */
  async findStrays(transactions: readonly TransactionRef[]): Promise<boolean[]> {
    const strays = new Set<TransactionRef>()
    const ask = async (shard: PartitionPlacement) => {
      const own = transactions.filter((each) => shardOfRef(each) === shard.partition)
      if (own.length === 0) return
      const isHeld = await this.#shards.atShard(shard, this.#calls.holds, own)
      for (const [index, transaction] of own.entries()) if (!isHeld[index]) strays.add(transaction)
    }
    const shards = (await this.#shards.all().catch(ignoreExpected)) ?? []
    await Promise.all(shards.map((shard) => ask(shard).catch(ignoreExpected)))
    return transactions.map((transaction) => strays.has(transaction))
  }

  #locationOf({ group, replicas }: PartitionPlacement): ShardInfo {
    return { leader: this.#node.router.leaderOf(group), replicas }
  }

  /** Picks a random producer id that, modulo the shard count, gives the shard of `id`. Participants find the coordinator that way. */
  #withFreshId(id: string): { readonly id: string; readonly freshId: number } {
    const random = this.newProducerId() + TRANSACTION_SHARDS
    return { id, freshId: random - (random % TRANSACTION_SHARDS) + shardOfId(id) }
  }

  async #run(command: ProducerCommand, holder: Holder): Promise<Verdict> {
    this.#shards.requireWritable()
    const shards = await this.#shards.create()
    return this.#shards.limited(shards[shardOfId(command.id)]!, this.#calls.run, command, holder)
  }

  /** Undefined if there are no shards yet. */
  async #ask<Request, Reply>(index: number, call: Call<Request, Reply>, request: Request, holder: Holder) {
    const shard = (await this.#shards.all())[index]
    return shard && this.#shards.limited(shard, call, request, holder)
  }
}

/** The shard that stores a transactional id. This mapping must never change, or stored ids would no longer be found. */
function shardOfId(id: string): number {
  return sha256(id).readUInt32BE() % TRANSACTION_SHARDS
}

function shardOfRef({ producerId }: TransactionRef): number {
  return producerId % TRANSACTION_SHARDS
}

function sha256(text: string): Buffer {
  return createHash('sha256').update(text).digest()
}

function digestText(digest: Uint8Array): string {
  return Buffer.from(digest.subarray(0, 18)).toString('base64')
}

function accountOf({ group, caller }: Holder): readonly [string, string] {
  return [group, caller]
}

function fieldsOf({ id, producerId, epoch, owner }: TransactionalProducer) {
  return { id: ID_PREFIX.kafka + id, producerId, epoch, sender: ownerKey(owner) }
}

/** Encodes the groups for a command, and checks their size early. The machine checks too, but only after replicating the command. */
function offsetsKeys(groups: readonly OffsetsTarget[]): string[] | undefined {
  const keys = groups.map(offsetsKey)
  if (groupsBytes(keys) > TRANSACTION_LIMITS.groupsBytes) throw refusalError('too-many-groups')
  return keys.length === 0 ? undefined : keys
}

function refOf({ producerId, serial }: TransactionRef): TransactionRef {
  return { producerId, serial }
}

function accept(verdict: Verdict): ProducerGrant {
  if (typeof verdict === 'string') throw refusalError(verdict)
  return verdict
}
