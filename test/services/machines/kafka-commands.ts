import type { KafkaCommand } from '../../../src/services/groups/machine/kafka/commands.ts'
import type { ShardMachine } from '../../../src/services/groups/machine/shard-machine.ts'
import { ASSIGNORS } from '../../../src/services/groups/port/kafka-consumers.ts'
import type { Draw } from './draw.ts'
import { GROUP_NAMES, TOPIC_IDS, type GroupCommands } from './group-commands.ts'
import type { CommandMakers } from './shard-entries.ts'

/** The commands of Kafka's classic protocol, of KIP-848 and of share groups, for the same groups as the other commands. */
export function kafkaMakers(
  draw: Draw,
  machine: ShardMachine,
  others: GroupCommands,
): CommandMakers<KafkaCommand> {
  /** A member of a group, or a stranger. */
  const sender = () => {
    const name = draw.pick(GROUP_NAMES)
    const group = machine.kafka.groups.get(name)
    const known = draw.maybe(
      draw.among([...(group?.members.values() ?? []), ...(group?.consumers.values() ?? [])]),
      0.75,
    )
    const { member, instance } = known ?? {
      member: `m${draw.integer(4)}`,
      instance: draw.maybe(`i${draw.integer(2)}`, 0.3),
    }
    const epoch =
      known?.kind === 'consumer' ? draw.pick([known.epoch, known.epoch, known.previousEpoch, 0]) : undefined
    return {
      id: { name, member, instance },
      group,
      known,
      epoch,
      generation: epoch ?? group?.generation ?? -1,
    }
  }
  const topics = () =>
    draw.some(TOPIC_IDS, 0.7).map((topicId) => ({ topicId, partitions: 1 + draw.integer(3) }))
  const indexes = () => topics().map(({ topicId }) => ({ topicId, partitions: draw.some([0, 1, 2], 0.7) }))
  const client = { clientId: 'client', clientHost: '127.0.0.1' }
  return {
    store() {
      const { id, generation } = sender()
      const offsets = (topicId: string) =>
        draw.some([0, 1, 2]).map((partition) => ({
          partition,
          offset: draw.chance(0.1)
            ? -1
            : others.offset(machine.find(topicId, id.name)?.partitions[partition]),
          metadata: draw.maybe('m'.repeat(draw.near(1, 5_000))),
          leaderEpoch: draw.maybe(3),
        }))
      return {
        ...(draw.chance(0.5)
          ? { ...id, generation }
          : { name: id.name, member: '', instance: undefined, generation: -1 }),
        topics: topics().map((topic) => ({ ...topic, offsets: offsets(topic.topicId) })),
        mayCreate: draw.chance(0.8),
        creator: 7,
        transaction: draw.maybe(others.transaction(), 0.4),
      }
    },
    unstore: () => ({ name: draw.pick(GROUP_NAMES), topics: indexes() }),
    classicJoin() {
      const { id, known } = sender()
      return {
        ...id,
        ...client,
        sessionMs: 10_000,
        rebalanceMs: draw.pick([0, 5_000]),
        protocolType: draw.chance(0.9) ? 'consumer' : 'connect',
        protocols: draw
          .some(['range', 'sticky'], 0.8)
          .map((name) => [name, draw.pick(['', 'AA=='])] as const),
        topicIds: draw.some(TOPIC_IDS),
        isNew: known === undefined,
        mayCreate: draw.chance(0.9),
      }
    },
    classicSync() {
      const { id, group, generation } = sender()
      return {
        ...id,
        generation,
        assignments: draw.some(group?.members.keys() ?? [], 0.8).map((member) => [member, 'AA=='] as const),
      }
    },
    classicLeave() {
      const { name, ...member } = sender().id
      return { name, members: [draw.chance(0.2) ? { ...member, member: '' } : member] }
    },
    consumerBeat() {
      const { id, epoch = 0 } = sender()
      const protocol = draw.chance(0.85) ? 'consumer' : 'share'
      const wanted = protocol === 'consumer' ? topics() : []
      const profile = {
        ...client,
        topicNames: wanted.map(({ topicId }) => topicId),
        assignor: draw.maybe(draw.pick(ASSIGNORS)),
        rebalanceMs: 3_000,
      }
      return {
        ...id,
        protocol,
        epoch,
        profile,
        topics: wanted,
        owned: draw.maybe(indexes()),
        creator: 7,
        mayCreate: draw.chance(0.9),
      }
    },
    consumerLeave() {
      const { id, known } = sender()
      return { ...id, id: draw.maybe(known?.id), mayReturn: draw.chance(0.4) }
    },
    configureKafkaGroup: () => ({
      name: draw.pick(GROUP_NAMES),
      changes: {
        [draw.pick(['consumer.session.timeout.ms', 'consumer.heartbeat.interval.ms'])]: draw.pick([
          null,
          '5000',
          '1800000',
        ]),
      },
    }),
    deleteKafkaGroup: () => ({
      name: draw.pick(GROUP_NAMES),
      groups: draw.some(machine.groups()).map(({ id }) => id),
    }),
  }
}
