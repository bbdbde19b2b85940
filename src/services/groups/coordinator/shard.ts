import { EventEmitter } from 'node:events'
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
  /** `role`: a replica on this broker has changed its role or ballot, or has stopped. */
  readonly events = new EventEmitter<{ role: [shard: Shard] }>()
  readonly #options: ShardOptions

  constructor(options: ShardOptions & { readonly partitions: number }) {
    this.partitions = options.partitions
    this.#options = options
  }

  open(start: GroupStart): Shard {
    return new Shard(start, this.#options, (shard) => this.events.emit('role', shard))
  }

  replayMachine(): ShardMachine {
    return new ShardMachine()
  }
}

/** This broker's replica of a shard. */
export class Shard extends CommandShard<ShardMachine, AppliedEntry> implements Participant {
  readonly #onRole: (shard: Shard) => void

  constructor(start: GroupStart, options: ShardOptions, onRole: (shard: Shard) => void) {
    super(start, new ShardMachine(), options)
    this.#onRole = onRole
  }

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

  protected override roleChanged(): void {
    this.#onRole(this)
  }
}
