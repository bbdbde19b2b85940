import { ignoreExpected } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import { sleep } from '../../base/time/clock.ts'
import { notLeader } from '../../replication/errors.ts'
import type { HostedGroup } from '../../replication/hosting/group-kind.ts'
import type { Node } from '../../replication/node.ts'
import { jsonCodec, type Call } from '../../replication/routing/call.ts'
import type { Marker, Participant } from '../log/port/transaction.ts'

const MARKERS_PER_CALL = 1_000
const CALL_MS = 5_000
const RETRY_MS = 200

interface Queued {
  readonly marker: Marker
  readonly isWanted: () => boolean
  readonly applied: () => void
}

export function isParticipant(hosted: HostedGroup): hosted is HostedGroup & Participant {
  return 'applyMarker' in hosted
}

/**
 * Sends the markers of all shards that this broker leads. Each participant has a queue with one call in flight. So markers share
 * calls, and a participant without a leader delays only its own transactions.
 */
export class MarkerSender {
  readonly #node: Node
  readonly #catchUp: () => Promise<void>
  readonly #call: Call<readonly Marker[], true>
  /** A participant is present while its calls run. */
  readonly #queues = new Map<GroupId, Queued[]>()
  #isStopped = false

  /** `catchUp` resolves when the metadata includes everything that was committed before the call. */
  constructor(node: Node, catchUp: () => Promise<void>) {
    const { router, registry } = node
    this.#node = node
    this.#catchUp = catchUp
    this.#call = router.calls.define({
      name: 'transactions.mark',
      request: jsonCodec<readonly Marker[]>(),
      reply: jsonCodec<true>(),
      effect: () => 'idempotent',
      async run(markers, { group, timeoutMs }) {
        registry.leader(group)
        const hosted = registry.partition(group)
        if (hosted === undefined) throw notLeader(undefined)
        invariant(isParticipant(hosted), 'Only partitions and group shards take part in transactions.', group)
        await Promise.all(markers.map((marker) => hosted.applyMarker(marker, timeoutMs)))
        return true as const
      },
    })
  }

  /** Calls `done` when each participant has applied the marker or was deleted. It tries until then, as long as `isWanted`. */
  send(participants: readonly GroupId[], marker: Marker, isWanted: () => boolean, done: () => void): void {
    let missing = participants.length
    if (missing === 0) return this.#node.clock.soon(done)
    const applied = () => {
      if (--missing === 0) done()
    }
    for (const participant of participants) {
      const isIdle = !this.#queues.has(participant)
      if (isIdle) this.#queues.set(participant, [])
      this.#queues.get(participant)!.push({ marker, isWanted, applied })
      // This runs inside the turn of the shard's replica, whose other entries may add more markers.
      if (isIdle) queueMicrotask(() => void this.#drain(participant))
    }
  }

  stop(): void {
    this.#isStopped = true
  }

  async #drain(participant: GroupId): Promise<void> {
    for (;;) {
      const queue = this.#queues.get(participant)!.filter(({ isWanted }) => isWanted())
      if (queue.length === 0 || this.#isStopped) return void this.#queues.delete(participant)
      this.#queues.set(participant, queue)
      const markers = queue.slice(0, MARKERS_PER_CALL).map(({ marker }) => marker)
      if (await this.#deliver(participant, markers).catch(ignoreExpected))
        for (const { applied } of queue.splice(0, markers.length)) applied()
      else await sleep(this.#node.clock, RETRY_MS)
    }
  }

  async #deliver(participant: GroupId, markers: readonly Marker[]): Promise<true> {
    const { metadata, router } = this.#node
    if (metadata.groupStatus(participant) === 'unknown') await this.#catchUp()
    const placement = metadata.partition(participant)?.placement
    return placement === undefined || router.atLeader(placement, this.#call, markers, CALL_MS)
  }
}
