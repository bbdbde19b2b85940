import type { Topic } from '../../../src/base/topic.ts'
import type { Random } from '../../support/random.ts'
import type { SimulatedBroker } from '../brokers/broker/broker.ts'
import type { BrokersContext } from '../brokers/context.ts'
import { crash, type Fault, type FaultTools } from '../harness/faults.ts'

type Tools = FaultTools<BrokersContext, SimulatedBroker>

/** These come on top of the faults of every run. */
export function leaderFaults(
  topicOf: () => Topic | undefined,
  random: Random,
): Fault<BrokersContext, SimulatedBroker>[] {
  const atLeader = (name: string, inject: (tools: Tools, leader: SimulatedBroker) => void) => {
    const everyMs = random.pick([800, 2_000, Infinity])
    return {
      name,
      everyMs: () => everyMs,
      inject(tools: Tools) {
        const leaders = [...tools.context.brokers.values()].filter(({ process }) =>
          topicOf()?.partitions.some(
            ({ group }) => process?.composition.node.registry.replica(group)?.isLeader,
          ),
        )
        if (leaders.length > 0) inject(tools, tools.random.pick(leaders))
      },
    }
  }
  return [atLeader('crash a leader of registers', crash), atLeader('depose a leader of registers', depose)]
}

/** The broker resumes in the belief that it leads, and for a while no message can correct it. */
function depose({ context, random, ids, note }: Tools, broker: SimulatedBroker): void {
  const { network, queue, swarm } = context
  // The end of an earlier cut would end this one too.
  if (ids.some((id) => network.isCut(id, broker.id) || network.isCut(broker.id, id))) return
  const pauseMs = random.between(1, 2) * swarm.suspectMs
  broker.pause(pauseMs)
  for (const id of ids.filter((other) => other !== broker.id)) {
    network.cut(broker.id, id)
    network.cut(id, broker.id)
  }
  note(`leader ${broker.id} is cut off, and paused for ${pauseMs.toFixed(0)} ms`)
  queue.after(pauseMs + 500, () => {
    if (!context.isHealed) network.reconnect()
  })
}
