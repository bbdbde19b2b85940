import type { Ports } from '../../../src/api/service/ports.ts'
import {
  isKafkaRejection,
  KAFKA_GROUP_LIMITS,
  type KafkaClaim,
} from '../../../src/services/groups/port/kafka.ts'
import type { TransactionRef } from '../../../src/services/log/port/transaction.ts'
import { RETRY_MS, type TransactionStage } from './stage.ts'

const GROUP = { name: 'copier' }
const INSTANCE = 'owner'

/** A Kafka group whose only member owns the input. Its position counts the inputs that are copied. */
export class CopierGroup {
  readonly #stage: TransactionStage
  #joinCount = 0

  constructor(stage: TransactionStage) {
    this.#stage = stage
  }

  /** Replaces the member. Undefined if another one was faster. */
  takeOver(): Promise<KafkaClaim | undefined> {
    return this.#stage.insist(async ({ kafkaGroups }) => {
      const member = { member: `member-${++this.#joinCount}`, instance: INSTANCE }
      const wait = { signal: new AbortController().signal, pay() {} }
      const joined = await kafkaGroups.join(
        GROUP,
        {
          ...member,
          clientId: '',
          clientHost: '',
          sessionMs: KAFKA_GROUP_LIMITS.sessionMsMax,
          rebalanceMs: 1_000,
          protocolType: 'copier',
          protocols: [['only', '']],
          topicIds: [],
          isNew: true,
          mayCreate: true,
        },
        wait,
      )
      if (isKafkaRejection(joined)) return undefined
      const claim = { ...member, generation: joined.generation }
      return isKafkaRejection(await kafkaGroups.sync(GROUP, { ...claim, assignments: [] }, wait))
        ? undefined
        : claim
    })
  }

  /** Even an empty group has a deadline, for which its shard would keep writing ticks. */
  delete(): Promise<void> {
    return this.#stage.insist(async ({ kafkaGroups }) => {
      await kafkaGroups.leave(GROUP, [{ member: '', instance: INSTANCE }])
      const found = await kafkaGroups.describe(GROUP)
      if (!isKafkaRejection(found))
        await kafkaGroups.delete(
          GROUP,
          found.groups.map(({ id }) => id),
        )
    })
  }

  /** Waits while a transaction has staged another one. */
  async position(): Promise<number> {
    const stage = this.#stage
    for (; ; await stage.sleep(RETRY_MS)) {
      const found = await stage.insist((ports) => ports.kafkaGroups.offsets(GROUP, [stage.topicAt(ports)]))
      const own = isKafkaRejection(found) ? undefined : found.topics[0]
      if (!own?.unstable?.length) return own?.offsets[0]?.offset ?? 0
    }
  }

  async participant({ kafkaGroups }: Ports) {
    return (await kafkaGroups.locate(GROUP.name)).shard
  }

  /** Returns false if the member was replaced. */
  async stage(
    ports: Ports,
    claim: KafkaClaim,
    offset: number,
    transaction: TransactionRef,
  ): Promise<boolean> {
    const topics = [{ topic: this.#stage.topicAt(ports), offsets: [{ partition: 0, offset }] }]
    return !isKafkaRejection(
      await ports.kafkaGroups.commit(GROUP, { ...claim, topics, mayCreate: true, transaction }),
    )
  }
}
