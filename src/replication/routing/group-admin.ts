import { z } from 'zod'
import { SynodError } from '../../base/errors.ts'
import { PeerLost, PeerUnreachable } from '../transport/transport.ts'
import { brokerId, storeId, type BrokerId, type GroupId, type ReplicaId } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import type { Topic } from '../../base/topic.ts'
import type { Registry } from '../hosting/registry.ts'
import { jsonCodec, type Call } from './call.ts'
import type { RoutedGroup, Router } from './router.ts'

const TRANSFER_TIMEOUT_MS = 2_000
/** Choosing a stop-sign takes one round trip. The controller retries if it takes longer than this. */
const RECONFIGURE_TIMEOUT_MS = 3_000

const BROKER = z.number().transform(brokerId)
const RECONFIGURATION = z.object({
  voters: z.array(z.object({ broker: BROKER, store: z.string().transform(storeId) })).readonly(),
  after: z.int(),
})

/** Changes the leader or the voters of a group of any kind, from any broker. */
export class GroupAdmin {
  readonly #router: Router
  readonly #transfer: Call<BrokerId, void>
  readonly #reconfigure: Call<z.output<typeof RECONFIGURATION>, void>

  constructor({ registry, router }: { registry: Registry; router: Router }) {
    this.#router = router
    this.#transfer = router.calls.define({
      name: 'transfer',
      request: jsonCodec(BROKER),
      effect: 'idempotent',
      async run(to, { group }) {
        const replica = registry.leader(group)
        if (replica.paxos.leader !== to) await replica.transfer(to)
      },
    })
    this.#reconfigure = router.calls.define({
      name: 'reconfigure',
      request: jsonCodec(RECONFIGURATION),
      effect: 'idempotent',
      async run({ voters, after }, { group }) {
        await registry.leader(group).reconfigure(voters, RECONFIGURE_TIMEOUT_MS, after)
      },
    })
  }

  /**
   * Resolves when the transfer has begun, or when `to` already leads. Errors: 'not-a-replica'; 'not-enough-in-sync' if `to`
   * cannot lead now; 'overloaded' during another transfer; 'no-leader', 'no-quorum'.
   */
  async moveLeader(topic: Topic, partition: number, to: BrokerId): Promise<void> {
    const placement = topic.partitions[partition]
    invariant(placement !== undefined, 'The partition exists in the topic.', partition)
    if (!placement.replicas.includes(to)) {
      throw new SynodError(
        'not-a-replica',
        `Broker ${to} holds no replica of partition ${partition} of '${topic.name}'.`,
        {
          hint: `Choose one of ${placement.replicas.join(', ')}.`,
          facts: { replicas: placement.replicas.map(String) },
        },
      )
    }
    await this.#router.atLeader(placement, this.#transfer, to, TRANSFER_TIMEOUT_MS)
  }

  /** Like `moveLeader`, but only if `from` leads. A broker that does not reply also counts as 'no-leader'. */
  async moveLeaderFrom(from: BrokerId, group: GroupId, to: BrokerId): Promise<void> {
    try {
      await this.#router.calls.at(from, this.#transfer, to, { group, timeoutMs: TRANSFER_TIMEOUT_MS })
    } catch (error) {
      if (!(error instanceof PeerLost) && !(error instanceof PeerUnreachable)) throw error
      throw new SynodError('no-leader', `Broker ${from} does not respond.`, { cause: error })
    }
  }

  /**
   * Resolves when these voters are in force. It replaces only configuration `after`, so that a delayed request changes nothing. Errors:
   * 'etag-mismatch' if another configuration is in force; 'no-leader', 'no-quorum'.
   */
  reconfigure(routed: RoutedGroup, voters: readonly ReplicaId[], after: number): Promise<void> {
    return this.#router.atLeader(routed, this.#reconfigure, { voters, after }, RECONFIGURE_TIMEOUT_MS)
  }
}
