import type { Timers } from '../../base/time/clock.ts'
import type { GroupStart } from '../hosting/group-kind.ts'
import { MachineGroup } from '../hosting/machine-group.ts'
import type { Waiting } from '../replica/proposals.ts'
import { ENTRY_KIND, type StateMachine } from '../replica/state-machine.ts'
import { commandCountOf, joinEntries, stampEntry } from './command-entries.ts'
import { ShardTime } from './shard-time.ts'

const JOINED_BYTES_MAX = 64 * 1024
/** The minimum size of the log between two checkpoints. A large state raises it to about four times the checkpoint's size. */
const LOG_BYTES_MIN = 4 * 1024 * 1024
const LOG_BYTES_PER_PART = 1024 * 1024
/** The approximate size of an entry without its body. */
const ENTRY_OVERHEAD_BYTES = 256

export interface ShardOptions {
  readonly wallMs: () => number
  /** Tests take checkpoints after this many entries. */
  readonly checkpointEntries: number | undefined
}

interface WithResults {
  /** One result for each command of the entry. */
  readonly results: readonly unknown[]
}

/**
 * This broker's replica of a shard: a partition of an internal topic whose machine takes commands and has a time of its own.
 * Concurrent proposals share an entry.
 */
export abstract class CommandShard<
  Machine extends StateMachine<Applied> & { readonly now: number },
  Applied extends WithResults,
> extends MachineGroup<Machine, Applied> {
  /** Set while this broker coordinates the shard. */
  #leadership: { readonly time: ShardTime; applied(entry: Applied): void } | undefined
  readonly #options: ShardOptions

  constructor(start: GroupStart, machine: Machine, options: ShardOptions) {
    // This class's `turnEnded` decides when to take a checkpoint. `checkpointEntries` only sets how soon a failed one is retried.
    super(start, machine, { checkpointEntries: options.checkpointEntries ?? 64 })
    this.#options = options
  }

  /** Attaches a coordinator until `signal` aborts: `applied` gets each applied entry, and the returned clock stamps new entries. */
  lead(clock: Timers, signal: AbortSignal, applied: (entry: Applied) => void): ShardTime {
    const time = new ShardTime(clock, this.machine)
    this.#leadership = { time, applied }
    signal.addEventListener('abort', () => {
      this.#leadership = undefined
      time.stop()
    })
    return time
  }

  protected override join(queue: readonly Waiting<Applied>[]): readonly Waiting<Applied>[] {
    const entries: Waiting<Applied>[][] = []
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
    stampEntry(body, this.#leadership?.time.atMs() ?? this.machine.now, Math.floor(this.#options.wallMs()))
  }

  protected override applied(entry: Applied): void {
    this.#leadership?.applied(entry)
  }

  protected override turnEnded(): void {
    const { paxos, logBytes, appliedSlot } = this.replica
    const last = paxos.checkpoints.at(-1) ?? paxos.logStart
    const writtenBytes = logBytes - last.logBytes + (appliedSlot - last.slot) * ENTRY_OVERHEAD_BYTES
    const isDue = writtenBytes >= Math.max(LOG_BYTES_MIN, LOG_BYTES_PER_PART * last.partCount)
    if (isDue || this.#options.checkpointEntries !== undefined) super.turnEnded()
  }
}

/** Merges proposals into one entry. Each proposal still resolves with only the results of its own commands. */
function joined<Applied extends WithResults>(proposals: readonly Waiting<Applied>[]): Waiting<Applied> {
  const first = proposals[0]!
  if (proposals.length === 1) return first
  return {
    ...first,
    body: joinEntries(proposals.map(({ body }) => body)),
    resolve({ result, slot }) {
      let end = 0
      for (const proposal of proposals) {
        const from = end
        end += result.results.length === proposals.length ? 1 : commandCountOf(proposal.body)
        proposal.resolve({ result: { ...result, results: result.results.slice(from, end) }, slot })
      }
    },
    reject: (error) => proposals.forEach((proposal) => proposal.reject(error)),
  }
}
