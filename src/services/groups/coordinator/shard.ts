import { EventEmitter } from 'node:events'
import type { SynodError } from '../../../base/errors.ts'
import type { GroupStart, InternalTopic } from '../../../replication/hosting/group-kind.ts'
import { MachineGroup } from '../../../replication/hosting/machine-group.ts'
import type { Waiting } from '../../../replication/replica/proposals.ts'
import { ENTRY_KIND } from '../../../replication/replica/state-machine.ts'
import { encodeCommands, joinEntries, stampEntry } from '../machine/entry-codec.ts'
import { ShardMachine, type AppliedEntry } from '../machine/shard-machine.ts'

export const SHARD_TOPIC_NAME = '_synod.groups'

const JOINED_BYTES_MAX = 64 * 1024
/** The log between two checkpoints. It grows with the state, by four times the size of a checkpoint's part. */
const LOG_BYTES_MIN = 4 * 1024 * 1024
const LOG_BYTES_PER_PART = 1024 * 1024
/** What an entry costs besides its body. */
const ENTRY_OVERHEAD_BYTES = 256

interface ShardOptions {
  readonly partitions: number
  readonly wallMs: () => number
  /** Tests take checkpoints after this many entries. */
  readonly checkpointEntries: number | undefined
}

/** The internal topic whose partitions are the shards. */
export class ShardTopic implements InternalTopic {
  readonly name = SHARD_TOPIC_NAME
  readonly level = 2
  readonly partitions: number
  /** `role`: a replica on this broker has changed its role or ballot, or has stopped. */
  readonly events = new EventEmitter<{ role: [shard: Shard] }>()
  readonly #options: ShardOptions

  constructor(options: ShardOptions) {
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

/** This broker's replica of a shard. Each proposal carries one command, and concurrent ones share an entry. */
export class Shard extends MachineGroup<ShardMachine, AppliedEntry> {
  /** Set while this broker coordinates the shard. */
  leadership: { atMs(): number; applied(entry: AppliedEntry): void } | undefined
  readonly #options: ShardOptions
  readonly #onRole: (shard: Shard) => void
  #isStopped = false

  constructor(start: GroupStart, options: ShardOptions, onRole: (shard: Shard) => void) {
    // `turnEnded` decides when a checkpoint is due, so this interval only spaces out failed attempts.
    super(start, new ShardMachine(), { checkpointEntries: options.checkpointEntries ?? 64 })
    this.#options = options
    this.#onRole = onRole
  }

  get isLeader(): boolean {
    return this.replica.isLeader && !this.#isStopped
  }

  recoveryCommand(): Uint8Array {
    const body = encodeCommands([{ kind: 'recover', topics: [] }])
    this.stamp(body)
    return body
  }

  override stop(error: SynodError): void {
    this.#isStopped = true
    super.stop(error)
    this.#onRole(this)
  }

  protected override roleChanged(): void {
    this.#onRole(this)
  }

  protected override join(queue: readonly Proposal[]): readonly Proposal[] {
    const entries: Proposal[][] = []
    let bytes = Infinity
    for (const proposal of queue) {
      const size = proposal.kind === ENTRY_KIND.DATA ? proposal.body.length : Infinity
      if (bytes + size > JOINED_BYTES_MAX) {
        entries.push([])
        bytes = 0
      }
      entries.at(-1)!.push(proposal)
      bytes += size
    }
    return entries.map(joined)
  }

  protected override stamp(body: Uint8Array): void {
    stampEntry(body, this.leadership?.atMs() ?? this.machine.now, Math.floor(this.#options.wallMs()))
  }

  protected override applied(entry: AppliedEntry): void {
    this.leadership?.applied(entry)
  }

  protected override turnEnded(): void {
    const { paxos, logBytes, appliedSlot } = this.replica
    const last = paxos.checkpoints.at(-1) ?? paxos.logStart
    const writtenBytes = logBytes - last.logBytes + (appliedSlot - last.slot) * ENTRY_OVERHEAD_BYTES
    const isDue = writtenBytes >= Math.max(LOG_BYTES_MIN, LOG_BYTES_PER_PART * last.partCount)
    if (isDue || this.#options.checkpointEntries !== undefined) super.turnEnded()
  }
}

type Proposal = Waiting<AppliedEntry>

/** Each proposal gets only the result of its own command. */
function joined(proposals: readonly Proposal[]): Proposal {
  const first = proposals[0]!
  if (proposals.length === 1) return first
  return {
    ...first,
    body: joinEntries(proposals.map(({ body }) => body)),
    resolve({ result, slot }) {
      for (const [index, proposal] of proposals.entries())
        proposal.resolve({ result: { ...result, results: [result.results[index]!] }, slot })
    },
    reject: (error) => proposals.forEach((proposal) => proposal.reject(error)),
  }
}
