import { ignoreExpected } from '../../base/errors.ts'
import type { Node } from '../../replication/node.ts'
import type { Participant, TransactionRef } from '../log/port/transaction.ts'
import { isParticipant } from './marker-sender.ts'

/** The most open transactions that one periodic check asks their coordinators about. The rest wait for a later check. */
const ASKED_MAX = 10_000
const MARKER_MS = 5_000

/** For each transaction, whether its coordinator has forgotten it for certain. */
type FindStrays = (transactions: readonly TransactionRef[]) => Promise<readonly boolean[]>

interface Suspect {
  readonly participant: Participant
  readonly transaction: TransactionRef
}

/**
 * Aborts stray transactions in the participants that this broker leads. A stray is opened by a write that arrives after its transaction has
 * ended and been forgotten. No coordinator would end it, so it would block the partition's readers for ever.
 */
export class StraySweeper {
  strayCount = 0
  readonly #node: Pick<Node, 'registry'>
  readonly #findStrays: FindStrays
  /** For each open transaction, the `#sweepCount` when it was first seen, or when its coordinator was last asked about it. */
  #waitingSince = new Map<string, number>()
  #sweepCount = 0

  constructor(node: Pick<Node, 'registry'>, findStrays: FindStrays) {
    this.#node = node
    this.#findStrays = findStrays
  }

  /** Asks the coordinators about transactions that have been open since the previous call, and aborts those that they do not know. */
  async sweep(): Promise<void> {
    const suspects = this.#suspects()
    if (suspects.length === 0) return
    const isStray = await this.#findStrays(suspects.map(({ transaction }) => transaction))
    const aborting = suspects
      .filter((_, index) => isStray[index])
      .map(async ({ participant, transaction }) => {
        // Write an abort marker. If the transaction has committed meanwhile, its commit marker is earlier in the log and wins.
        await participant.applyMarker({ ...transaction, isCommit: false, takesOffset: false }, MARKER_MS)
        this.strayCount++
      })
    await Promise.all(aborting.map((each) => each.catch(ignoreExpected)))
  }

  #suspects(): Suspect[] {
    const sweep = ++this.#sweepCount
    const before = this.#waitingSince
    const waiting = (this.#waitingSince = new Map())
    const old: (Suspect & { key: string; since: number })[] = []
    for (const participant of this.#node.registry.partitions()) {
      if (!participant.replica.isLeader || !isParticipant(participant)) continue
      for (const { producerId, serial } of participant.openTransactions()) {
        const key = `${participant.replica.group} ${producerId} ${serial}`
        const since = before.get(key)
        waiting.set(key, since ?? sweep)
        if (since !== undefined) old.push({ participant, transaction: { producerId, serial }, key, since })
      }
    }
    const asked = old.sort((a, b) => a.since - b.since).slice(0, ASKED_MAX)
    for (const { key } of asked) waiting.set(key, sweep)
    return asked
  }
}
