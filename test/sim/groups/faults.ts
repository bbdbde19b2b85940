import { Shard } from '../../../src/services/groups/coordinator/shard.ts'
import { crash, type Fault, type FaultTools } from '../harness/faults.ts'
import type { SimulatedBroker } from '../brokers/broker/broker.ts'
import type { BrokersContext } from '../brokers/context.ts'
import { LEASE_MS, type GroupsSwarm } from './swarm.ts'

export type GroupsContext = BrokersContext & { readonly swarm: GroupsSwarm }
type Tools = FaultTools<GroupsContext, SimulatedBroker>

interface Leader {
  readonly broker: SimulatedBroker
  readonly shard: Shard
}

/** Includes deposed leaders that have not noticed it yet. */
export function shardLeaders({ brokers }: BrokersContext): Leader[] {
  const leaders: Leader[] = []
  for (const broker of brokers.values())
    for (const shard of broker.process?.composition.node.registry.partitions() ?? [])
      if (shard instanceof Shard && shard.replica.isLeader) leaders.push({ broker, shard })
  return leaders
}

/** These come on top of the faults of every run. */
export const GROUP_FAULTS: readonly Fault<GroupsContext, SimulatedBroker>[] = [
  {
    name: 'crash a coordinator',
    everyMs: (swarm) => swarm.coordinatorCrashEveryMs,
    inject: atCoordinator((tools, { broker }) => crash(tools, broker)),
  },
  {
    name: 'move a coordinator',
    everyMs: (swarm) => swarm.coordinatorMoveEveryMs,
    inject: atCoordinator(move),
  },
  {
    name: 'pause a coordinator',
    everyMs: (swarm) => swarm.coordinatorPauseEveryMs,
    inject: atCoordinator((tools, { broker }) => pause(tools, [broker])),
  },
  {
    name: 'cut off a coordinator',
    everyMs: (swarm) => swarm.coordinatorCutEveryMs,
    inject: atCoordinator(cutOff),
  },
  {
    name: 'pause the cluster',
    everyMs: (swarm) => swarm.clusterPauseEveryMs,
    inject: (tools) => pause(tools, tools.context.brokers.values()),
  },
]

function atCoordinator(inject: (tools: Tools, leader: Leader) => void) {
  return (tools: Tools): void => {
    const leaders = shardLeaders(tools.context)
    if (leaders.length > 0) inject(tools, tools.random.pick(leaders))
  }
}

function move({ random, ids, note }: Tools, { broker, shard }: Leader): void {
  const to = random.pick(ids)
  broker.machine.inProcess(broker.incarnation, () => void shard.replica.transfer(to).catch(() => {}))
  note(`coordinator ${broker.id} is asked to transfer its shard to ${to}`)
}

function pause({ random, note }: Tools, brokers: Iterable<SimulatedBroker>): void {
  const durationMs = random.between(1_000, 1.6 * LEASE_MS)
  for (const broker of brokers) {
    broker.pause(durationMs)
    note(`broker ${broker.id} pauses for ${durationMs.toFixed(0)} ms`)
  }
}

/** A coordinator that is also paused resumes in the belief that it leads, and no message can correct it. */
function cutOff({ context, random, ids, note }: Tools, { broker }: Leader): void {
  const { network, queue } = context
  // The end of an earlier cut would end this one too.
  if (ids.some((id) => network.isCut(id, broker.id) || network.isCut(broker.id, id))) return
  const durationMs = random.between(1_000, 2.5 * LEASE_MS)
  const isPaused = random.chance(0.35)
  if (isPaused) broker.pause(0.8 * durationMs)
  const isOneWay = random.chance(0.3)
  for (const id of ids.filter((other) => other !== broker.id)) {
    network.cut(broker.id, id)
    if (!isOneWay) network.cut(id, broker.id)
  }
  note(`coordinator ${broker.id} is cut off${isOneWay ? ', one-way' : ''}${isPaused ? ', and paused' : ''}`)
  queue.after(durationMs, () => {
    if (!context.isHealed) network.reconnect()
  })
}
