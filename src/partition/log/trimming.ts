import { SynodError } from '../../errors.ts'
import { ENTRY_KIND } from '../../paxos/state.ts'
import { encodeTrim, type Trim } from '../../paxos/trim/trim-body.ts'
import { sleep, type Clock } from '../../time/clock.ts'
import type { TopicConfig } from '../../types/topic-settings.ts'
import { CheckpointAges, type RecordTime } from './checkpoint-ages.ts'
import type { AppliedBatch, RecordMachine } from '../records/record-machine.ts'
import type { Replica } from '../replica/replica.ts'
import { isFull, nextStep, type LogExtent } from './retention.ts'

const PROPOSE_TIMEOUT_MS = 5_000
const RETRY_MS = 1_000
/** Estimated row sizes. They affect only the distance between checkpoints. */
const PRODUCER_BYTES = 200
const KEY_BYTES = 120

/**
 * Enforces retention at the leader of one partition. After each turn it proposes a TRIM entry if one is due, one at a
 * time. An idle group has a deadline only while it holds records that will expire.
 */
export class Trimming {
  readonly #replica: Replica<AppliedBatch>
  readonly #machine: RecordMachine
  readonly #clock: Clock
  readonly #time: RecordTime
  readonly #ages: CheckpointAges
  #config: TopicConfig
  #isProposing = false
  /** The monotonic time of the next time-based check. */
  #dueMs = Infinity

  constructor(options: {
    readonly replica: Replica<AppliedBatch>
    readonly machine: RecordMachine
    readonly config: TopicConfig
    readonly clock: Clock
    readonly time: RecordTime
  }) {
    this.#replica = options.replica
    this.#machine = options.machine
    this.#config = options.config
    this.#clock = options.clock
    this.#time = options.time
    this.#ages = new CheckpointAges(options.clock, options.machine.timeSteps)
  }

  configure(config: TopicConfig): void {
    this.#config = config
  }

  get dueMs(): number | undefined {
    return this.#dueMs === Infinity ? undefined : this.#dueMs
  }

  /** Error: 'topic-full'. */
  checkRoom(): void {
    if (this.#config.onFull === 'trim' || !isFull(this.#config, this.#extent())) return
    throw new SynodError('topic-full', `The partition holds ${this.#config.retentionBytes} bytes or more.`, {
      hint: 'Raise retentionBytes, set onFull to "trim", or trim records that you no longer need.',
    })
  }

  /** Marks a checkpoint at the end of the log and hides records below `beforeOffset`. Errors: as `Replica.propose`. */
  async hide(beforeOffset: number, timeoutMs: number): Promise<void> {
    await this.#propose({ upTo: 0, beforeOffset }, timeoutMs)
  }

  turnEnded(): void {
    this.#dueMs = Infinity
    const { retentionMs, retentionBytes } = this.#config
    const { shownFrom } = this.#machine
    const { logStart } = this.#replica.paxos
    const hasBound = retentionMs !== null || retentionBytes !== null || shownFrom > logStart.offset
    this.#ages.observe(this.#replica.paxos)
    if (!hasBound || !this.#replica.isLeader || this.#isProposing || this.#replica.isMarking) return
    const wallMs = this.#time.nowMs()
    const { settlesInMs } = this.#time
    const extent = {
      ...this.#extent(),
      ...this.#ages.dated(this.#replica.paxos, wallMs, settlesInMs === 0),
    }
    const step = nextStep(this.#config, extent, wallMs, () => this.#reached())
    if (step.kind === 'trim') return void this.#mark(step.trim)
    if (step.againAtMs === Infinity) return
    const restMs = Math.min(step.againAtMs - wallMs, settlesInMs > 0 ? settlesInMs : Infinity)
    this.#dueMs = this.#clock.nowMs() + Math.max(1, restMs)
  }

  #extent(): LogExtent {
    const { paxos, logBytes } = this.#replica
    const { nextOffset, shownFrom, producerCount, keyCount } = this.#machine
    return {
      logStart: paxos.logStart,
      checkpoints: paxos.checkpoints,
      end: { offset: nextOffset, logBytes },
      shownFrom,
      tableBytes: producerCount * PRODUCER_BYTES + keyCount * KEY_BYTES,
    }
  }

  /** The highest slot that is durable on all in-sync voters. They must never need a trimmed entry. */
  #reached(): number {
    const voters = this.#replica.paxos.progress(this.#clock.moment())
    return Math.min(...voters.filter(({ inSync }) => inSync).map(({ acceptedSlot }) => acceptedSlot))
  }

  /** Wakes the replica afterwards, so that `turnEnded` retries a failure or takes the next step. */
  async #mark(trim: Trim): Promise<void> {
    this.#isProposing = true
    try {
      await this.#propose(trim, PROPOSE_TIMEOUT_MS)
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      await sleep(this.#clock, RETRY_MS)
    } finally {
      this.#isProposing = false
    }
    this.#replica.wake()
  }

  async #propose(trim: Trim, timeoutMs: number): Promise<void> {
    await this.#replica.propose({ kind: ENTRY_KIND.TRIM, recordCount: 0, body: encodeTrim(trim), timeoutMs })
  }
}
