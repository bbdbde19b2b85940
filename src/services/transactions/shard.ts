import { notLeader } from '../../replication/errors.ts'
import type { GroupStart } from '../../replication/hosting/group-kind.ts'
import { writeCommands } from '../../replication/shards/command-entries.ts'
import { CommandShard, type ShardOptions } from '../../replication/shards/command-shard.ts'
import type { TransactionCoordinator } from './coordinator.ts'
import { TransactionMachine, type AppliedCommands } from './machine/transaction-machine.ts'

/** Undefined while the broker's services are not running. */
type StartCoordinator = (shard: TransactionShard) => TransactionCoordinator | undefined

/** This broker's replica of a partition of `_synod.transactions`. It has a coordinator while it leads. */
export class TransactionShard extends CommandShard<TransactionMachine, AppliedCommands> {
  declare leadership: TransactionCoordinator | undefined
  readonly #startCoordinator: StartCoordinator

  constructor(start: GroupStart, options: ShardOptions, startCoordinator: StartCoordinator) {
    super(start, new TransactionMachine(), options)
    this.#startCoordinator = startCoordinator
  }

  /** Error: 'no-leader'. */
  get coordinator(): TransactionCoordinator {
    if (this.leadership === undefined) throw notLeader(undefined)
    return this.leadership
  }

  recoveryCommand(): Uint8Array {
    const body = writeCommands([{ kind: 'recover' }])
    this.stamp(body)
    return body
  }

  /** Also call it when the services start or stop. */
  override roleChanged(): void {
    this.leadership?.stop()
    this.leadership = this.isLeader ? this.#startCoordinator(this) : undefined
  }
}
