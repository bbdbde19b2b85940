import type { GroupId } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import type { BackgroundTask } from '../../base/time/background-task.ts'
import { notLeader } from '../../replication/errors.ts'
import { partitionName, type HostedGroup } from '../../replication/hosting/group-kind.ts'
import type { Node } from '../../replication/node.ts'
import type { Call } from '../../replication/routing/call.ts'
import type { Marker, Participant } from '../log/port/transaction.ts'

const MARKERS_PER_CALL = 1_000
const CALL_MS = 5_000
const RETRY_MS = { min: 200, max: 200 }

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
  /** The pending markers of each participant. An entry exists only while there are markers to send. */
  readonly #queues = new Map<GroupId, { markers: Queued[]; readonly task: BackgroundTask }>()
  #isStopped = false

  /** `catchUp` resolves when the metadata includes everything that was committed before the call. */
  constructor(node: Node, catchUp: () => Promise<void>) {
    const { router, registry } = node
    this.#node = node
    this.#catchUp = catchUp
    this.#call = router.calls.define({
      name: 'transactions.mark',
      effect: 'idempotent',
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
      const queue = this.#queues.get(participant) ?? this.#openQueue(participant)
      queue.markers.push({ marker, isWanted, applied })
    }
  }

  stop(): void {
    this.#isStopped = true
    for (const { task } of this.#queues.values()) task.stop()
  }

  #openQueue(participant: GroupId) {
    const { tasks, metadata } = this.#node
    const task = tasks.add({
      subject: () => `The end of transactions in ${partitionName(metadata, participant)}`,
      run: () => this.#sendNext(participant),
      pauseMs: RETRY_MS,
      onFree: () => task.wake(),
    })
    const queue = { markers: [] as Queued[], task }
    this.#queues.set(participant, queue)
    // Start sending in a microtask, because the other entries that the shard is applying now may add more markers.
    queueMicrotask(() => task.wake())
    return queue
  }

  #sendNext(participant: GroupId): Promise<void> | undefined {
    const queue = this.#queues.get(participant)!
    queue.markers = queue.markers.filter(({ isWanted }) => isWanted())
    if (queue.markers.length === 0 || this.#isStopped) {
      this.#queues.delete(participant)
      return undefined
    }
    const markers = queue.markers.slice(0, MARKERS_PER_CALL).map(({ marker }) => marker)
    return this.#deliver(participant, markers).then(() => {
      for (const { applied } of queue.markers.splice(0, markers.length)) applied()
    })
  }

  async #deliver(participant: GroupId, markers: readonly Marker[]): Promise<true> {
    const { metadata, router } = this.#node
    if (metadata.groupStatus(participant) === 'unknown') await this.#catchUp()
    const placement = metadata.partition(participant)?.placement
    return placement === undefined || router.atLeader(placement, this.#call, markers, CALL_MS)
  }
}
