import type { GroupStart, InternalTopic } from '../../../replication/hosting/group-kind.ts'
import { CommandShard, type ShardOptions } from '../../../replication/shards/command-shard.ts'
import type { Marker, Participant, TransactionRef } from '../../log/port/transaction.ts'
import { encodeCommands } from '../machine/entry-codec.ts'
import { ShardMachine, type AppliedEntry } from '../machine/shard-machine.ts'

export const SHARD_TOPIC_NAME = '_synod.groups'

/** The internal topic whose partitions are the shards. */
export class ShardTopic implements InternalTopic {
  readonly name = SHARD_TOPIC_NAME
  readonly partitions: number
  readonly #options: ShardOptions

  constructor(options: ShardOptions & { readonly partitions: number }) {
    this.partitions = options.partitions
    this.#options = options
  }

  open(start: GroupStart): Shard {
    return new Shard(start, new ShardMachine(), this.#options)
  }

  replayMachine(): ShardMachine {
    return new ShardMachine()
  }
}

/** This broker's replica of a shard. */
export class Shard extends CommandShard<ShardMachine, AppliedEntry> implements Participant {
  async applyMarker({ producerId, serial, isCommit }: Marker, timeoutMs: number): Promise<void> {
    await this.propose(
      encodeCommands([{ kind: 'marker', transaction: { producerId, serial }, isCommit }]),
      timeoutMs,
    )
  }

  openTransactions(): Iterable<TransactionRef> {
    return this.machine.openTransactions()
  }

  recoveryCommand(): Uint8Array {
    const body = encodeCommands([{ kind: 'recover', topics: [] }])
    this.stamp(body)
    return body
  }
}
