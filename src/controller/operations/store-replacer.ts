import { storeId, type Replica as ReplicaId } from '../../types/ids.ts'
import { PartitionPoller, type ReconcilerHost } from './reconciler-host.ts'
import { isNear, votersOnRecord } from './operation-steps.ts'
import {
  isReplacement,
  onOtherStores,
  presentStore,
  type ReplaceOperation,
} from '../metadata/store-replacement.ts'

/**
 * Gives the votes of a store that was lost to the one that its broker runs on now, group by group (docs/protocol.md#lost-writes, 'Identity').
 * The new store learns by itself from the moment at which its broker told of it. A group's leader changes the configuration when
 * that has caught up and the others have a majority, and not before: a group that lacks one waits, and holds up no other.
 */
export class StoreReplacer {
  readonly #host: ReconcilerHost
  readonly #poller: PartitionPoller

  constructor(host: ReconcilerHost) {
    this.#host = host
    this.#poller = new PartitionPoller(host)
  }

  /** Each broker that runs on another store than the registered one gets an operation of its own. */
  async begin(): Promise<void> {
    const { metadata, submit, requestId, wallMs, say } = this.#host
    for (const operation of metadata.runningOperations().filter(isReplacement)) {
      const { broker, store } = operation.subject
      if (metadata.broker(broker)?.pendingStore !== store)
        await submit({ kind: 'cancelOperation', operation: operation.id, atMs: wallMs() })
    }
    for (const { id, pendingStore } of metadata.brokers()) {
      if (pendingStore === undefined || metadata.operationOn(id) !== undefined) continue
      const wish = { kind: 'replace-store', broker: id, store: storeId(pendingStore) } as const
      await submit({ kind: 'startOperation', requestId: requestId(), startedAtMs: wallMs(), wish })
      say(
        { broker: id, store: pendingStore },
        'A broker came back with another store: it gets its votes back.',
      )
    }
  }

  /** One step of each partition that is not done yet. */
  async advance(operation: ReplaceOperation): Promise<void> {
    const { metadata, voters, submit, order, wallMs, say } = this.#host
    const { broker, store } = operation.subject
    const member = metadata.broker(broker)
    if (member === undefined) return
    const left = [...onOtherStores(metadata.topics(), member, store)]
    const settled = left.filter(({ change }) => change === undefined)
    await this.#poller.poll(settled, async (placement, state, routed) => {
      if (!isNear(state, broker)) return
      const recorded = votersOnRecord(placement, placement.replicas, metadata)
      const next = recorded.map((voter) => (voter.broker === broker ? { broker, store } : voter))
      await order(routed, next, placement.configuration)
    })
    const isOtherVoting = voters().some((voter) => voter.broker === broker && voter.store !== store)
    if (left.length > 0 || isOtherVoting) return
    await submit({ kind: 'endOperation', operation: operation.id, state: 'done', atMs: wallMs() })
    say({ broker, store }, 'A broker has all votes of its lost store again.')
  }

  /** Who votes on the metadata with a store that its broker runs on no more; undefined when nobody does. */
  ownVoters(): readonly ReplicaId[] | undefined {
    const { metadata, voters } = this.#host
    const present = voters()
    const next = present.map((voter) => {
      const member = metadata.broker(voter.broker)
      const store = member === undefined ? voter.store : storeId(presentStore(member))
      return { broker: voter.broker, store }
    })
    return next.every(({ store }, place) => store === present[place]?.store) ? undefined : next
  }
}
