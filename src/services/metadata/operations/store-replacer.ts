import { storeId, type ReplicaId } from '../../../base/ids.ts'
import { endOperation, PartitionPoller, startAutomatic, type ReconcilerHost } from './reconciler-host.ts'
import { isCaughtUp, recordedVoters } from './operation-steps.ts'
import { isReplacement, onOtherStores, type ReplaceOperation } from '../machine/store-replacement.ts'

/**
 * Moves the votes of a lost store to the broker's new store, group by group (docs/explanation/protocol-disks.md#lost-writes). The new
 * store starts as a learner. A group is reconfigured once that learner has caught up and the other voters form a
 * majority. A group without a majority waits and does not block the others.
 */
export class StoreReplacer {
  readonly #host: ReconcilerHost
  readonly #poller: PartitionPoller

  constructor(host: ReconcilerHost) {
    this.#host = host
    this.#poller = new PartitionPoller(host)
  }

  /** Cancels outdated replacements, and starts one for each broker with a pending store. */
  async begin(): Promise<void> {
    const { metadata, metadataGroup, wallMs, logger } = this.#host
    for (const operation of metadata.runningOperations().filter(isReplacement)) {
      const { broker, store } = operation.subject
      if (metadata.broker(broker)?.pendingStore !== store)
        await metadataGroup.submit({ kind: 'cancelOperation', operation: operation.id, atMs: wallMs() })
    }
    for (const { id, pendingStore } of metadata.brokers()) {
      if (pendingStore === undefined || metadata.operationOn(id) !== undefined) continue
      await startAutomatic(this.#host, { kind: 'replace-store', broker: id, store: storeId(pendingStore) })
      logger.info({ broker: id, store: pendingStore }, 'Replacing the lost store of a broker.')
    }
  }

  async advance(operation: ReplaceOperation): Promise<void> {
    const { metadata, metadataGroup, admin, peers, logger } = this.#host
    const { broker, store } = operation.subject
    const member = metadata.broker(broker)
    if (member === undefined) return
    const left = [...onOtherStores(metadata.topics(), member, store)]
    const settled = left.filter(({ change }) => change === undefined)
    await this.#poller.poll(settled, async (placement, state, routed) => {
      if (!peers.isVoting(broker) || !isCaughtUp(state, broker)) return
      const recorded = recordedVoters(placement, placement.replicas, metadata)
      const next = recorded.map((voter) => (voter.broker === broker ? { broker, store } : voter))
      await admin.reconfigure(routed, next, placement.configuration)
    })
    const isOtherVoting = metadataGroup.voterReplicas.some(
      (voter) => voter.broker === broker && voter.store !== store,
    )
    if (left.length > 0 || isOtherVoting) return
    await endOperation(this.#host, operation.id)
    logger.info({ broker, store }, 'Replaced the lost store of a broker. It votes in all its groups again.')
  }

  /** The voters of the metadata group with the stores that they are seen to run on; undefined if none has changed. */
  ownVoters(): readonly ReplicaId[] | undefined {
    const { metadata, metadataGroup, peers } = this.#host
    const present = metadataGroup.voterReplicas
    const next = present.map(({ broker, store }) => ({
      broker,
      store: peers.isVoting(broker) ? (metadata.currentStore(broker) ?? store) : store,
    }))
    return next.every(({ store }, index) => store === present[index]?.store) ? undefined : next
  }
}
