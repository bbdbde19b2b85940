import { overloaded } from '../../../base/errors.ts'
import type { MemberCommit } from '../port/groups.ts'

/** The most positions, failures and releases that a member may have queued. `MERGED_CLAIMS_MAX` is the limit per request. */
const QUEUED_CLAIMS_MAX = 20_000
const MERGED_CLAIMS_MAX = 2_000

type Send = (commit: MemberCommit) => Promise<readonly number[]>

interface Queued {
  readonly commit: MemberCommit
  readonly resolve: (fenced: readonly number[]) => void
  readonly reject: (error: unknown) => void
}

/** Sends the commits of one member in order, one request at a time. Commits that wait together share a request. */
export class CommitQueue {
  readonly #send: Send
  readonly #queued: Queued[] = []
  #claimCount = 0
  #sending: Promise<void> | undefined

  constructor(send: Send) {
    this.#send = send
  }

  /** Queues a commit, and resolves with the partitions whose fencing token was stale. Error: 'overloaded'. */
  async add(commit: MemberCommit): Promise<readonly number[]> {
    const count = claimsOf(commit).length
    if (count === 0) return []
    if (this.#claimCount >= QUEUED_CLAIMS_MAX)
      throw overloaded('Too many acks of this member are waiting for the coordinator.')
    this.#claimCount += count
    try {
      return await new Promise((resolve, reject) => {
        this.#queued.push({ commit, resolve, reject })
        this.#sending ??= this.#sendAll()
      })
    } finally {
      this.#claimCount -= count
    }
  }

  async drained(): Promise<void> {
    await this.#sending
  }

  async #sendAll(): Promise<void> {
    while (this.#queued.length > 0)
      await this.#sendTogether(this.#queued.splice(0, mergeableCount(this.#queued)))
    this.#sending = undefined
  }

  async #sendTogether(batch: readonly Queued[]): Promise<void> {
    try {
      const fenced = await this.#send(merge(batch))
      for (const { commit, resolve } of batch)
        resolve(fenced.filter((partition) => claimsOf(commit).some((claim) => claim.partition === partition)))
    } catch (error) {
      if (batch.length === 1) return batch[0]!.reject(error)
      // Resend the merged commits one by one, so that an invalid one does not fail the rest.
      for (const queued of batch) await this.#sendTogether([queued])
    }
  }
}

function claimsOf({ positions = [], failed = [], release = [], extend = [], silent = [] }: MemberCommit) {
  return [...positions, ...failed, ...release, ...extend, ...silent]
}

/**
 * How many of the queued commits can share a request. A commit with a failure or release must come last, because the state machine applies
 * all positions of a request first, which would reorder them. A request also carries only one fencing token per partition, because the
 * reply names only the partition of a stale token.
 */
function mergeableCount(queued: readonly Queued[]): number {
  const fences = new Map<number, number>()
  let claimCount = 0
  for (const [index, { commit }] of queued.entries()) {
    const claims = claimsOf(commit)
    if (claims.some(({ partition, fence }) => (fences.get(partition) ?? fence) !== fence)) return index
    for (const { partition, fence } of claims) fences.set(partition, fence)
    claimCount += claims.length
    if (claims.length !== commit.positions?.length || claimCount >= MERGED_CLAIMS_MAX) return index + 1
  }
  return queued.length
}

/**
 * Merges commits, keeping each partition's highest position. If a commit skips trimmed records (`logStart`), the position before it is kept
 * too. Otherwise records that were finished before the trim would be counted as lost.
 */
function merge(batch: readonly Queued[]): MemberCommit {
  const positions = []
  const latest = new Map<number, { fence: number; nextOffset: number }>()
  for (const position of batch.flatMap(({ commit }) => commit.positions ?? [])) {
    const known = latest.get(position.partition)
    if (known?.fence === position.fence && (position.logStart ?? 0) <= known.nextOffset) {
      known.nextOffset = Math.max(known.nextOffset, position.nextOffset)
      continue
    }
    const copy = { ...position }
    positions.push(copy)
    latest.set(position.partition, copy)
  }
  return { ...batch.at(-1)!.commit, positions }
}
