import { SynodError } from '../../../base/errors.ts'
import type { BrokerId, GroupId } from '../../../base/ids.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import { isInternalTopic } from '../../../base/topic.ts'
import type { Node } from '../../../replication/node.ts'
import type { Call } from '../../../replication/routing/call.ts'
import type { Metadata } from '../../metadata/machine/metadata.ts'

/** How long a notice of removed records is delayed, so that several removals share one request. */
const DELAY_MS = 100
const TIMEOUT_MS = 2_000

/**
 * Tells the brokers that may coordinate groups when a replica here has lost records, so that none of them has to poll. Every replica
 * does so, because its leader may die first. A broker that is cut off gets no notice: it checks all its groups when its links change.
 */
export class RemovalNotices {
  readonly #node: Node<Metadata>
  readonly #shardTopic: string
  readonly #call: Call<readonly string[], true>
  readonly #task: BackgroundTask
  #topicIds = new Set<string>()

  constructor(node: Node<Metadata>, shardTopic: string, onNotice: (topicIds: readonly string[]) => void) {
    this.#node = node
    this.#shardTopic = shardTopic
    this.#call = node.router.calls.define({
      name: 'groups.removed',
      effect: 'idempotent',
      run(topicIds) {
        onNotice(topicIds)
        return true as const
      },
    })
    this.#task = node.tasks.add({ subject: () => 'The notice of deleted records', run: () => this.#send() })
  }

  add(log: GroupId): void {
    const { metadata } = this.#node
    const topic = metadata.partition(log)?.topic
    if (topic === undefined || isInternalTopic(topic.name) || !metadata.topic(this.#shardTopic)) return
    this.#topicIds.add(topic.id)
    this.#task.wake(DELAY_MS)
  }

  stop(): void {
    this.#task.stop()
  }

  async #send(): Promise<void> {
    const { metadata, router } = this.#node
    const topicIds = [...this.#topicIds]
    this.#topicIds = new Set()
    const shards = metadata.topic(this.#shardTopic)?.partitions ?? []
    const brokers = new Set<BrokerId>(shards.flatMap(({ replicas, learners }) => [...replicas, ...learners]))
    const replies = await router.calls.askAll(brokers, this.#call, topicIds, { timeoutMs: TIMEOUT_MS })
    const silent = [...brokers].find((id) => !replies.has(id) && router.calls.routes.reaches(id))
    if (silent === undefined) return
    for (const id of topicIds) this.#topicIds.add(id)
    throw new SynodError('overloaded', `Broker ${silent} does not respond.`)
  }
}
