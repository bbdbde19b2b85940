import { CONTROLLER_GROUP } from '../../../../src/base/ids.ts'
import { replicationFactorOf } from '../../../../src/base/topic.ts'
import type { Random } from '../../../support/random.ts'
import { PROGRESS_MAX_MS, type Runner } from '../../harness/runner.ts'
import type { SimulatedBroker } from '../broker/broker.ts'
import { rejectionOf } from '../broker/connection.ts'
import type { BrokersContext } from '../context.ts'
import { replicasOf, topicsOf, votersOf, whyNotPlaced } from '../oracles/settled.ts'

/**
 * Two brokers of a quiet cluster are lost, and an operator recovers it. Every partition has a third replica with all
 * records, so the other oracles still hold. Returns whether a recovery was needed.
 */
export async function loseMajority(
  context: BrokersContext,
  random: Random,
  runner: Runner,
): Promise<boolean> {
  const { swarm, judge, trace } = context
  const survivors = [...context.brokers.values()]
  const lost = [0, 1].map(() => survivors.splice(random.integer(survivors.length), 1)[0]!)
  const lostStores = new Set(lost.map(({ disk }) => disk.storeId))
  const startEmpty = () => {
    for (const broker of lost) {
      broker.disk.wipe(false)
      broker.delayFirstHeartbeat(swarm.firstHeartbeatMs)
      broker.start()
    }
  }
  trace.fault(`brokers ${lost.map(({ id }) => id).join(', ')} are lost; they return ${swarm.lostMajority}`)
  for (const broker of lost) broker.crash()
  if (swarm.lostMajority === 'empty-before') startEmpty()
  // A restarted survivor may not vote until a majority has confirmed its store.
  for (const broker of survivors) if (random.chance(0.3)) restart(broker)
  await runner.pass(random.between(200, 2_000))

  const at = random.pick(survivors)
  await runner.until(PROGRESS_MAX_MS, () =>
    at.process?.composition.control === undefined ? `broker ${at.id} is starting` : undefined,
  )
  const request = { isDryRun: false, lost: lost.map(({ id }) => id), by: 'operator' }
  const rejection = await runner.finish(
    at.ask(({ operations }) => operations.recover(request)).then(() => undefined, rejectionOf),
  )
  // With five brokers, every group may have kept its majority.
  judge.demand(
    rejection === undefined || (survivors.length >= 3 && rejection.code === 'would-lose-quorum'),
    'operation',
    () => `the recovery is rejected: ${JSON.stringify(rejection)}`,
  )

  for (const broker of survivors) if (random.chance(0.3)) restart(broker)
  await runner.pass(random.between(200, 1_000))
  if (swarm.lostMajority === 'empty-after') startEmpty()
  for (const broker of lost) broker.start()
  await runner.until(3 * PROGRESS_MAX_MS, () => {
    for (const { id, disk, process } of rejection === undefined ? lost : []) {
      const isVoting = process !== undefined && replicasOf(process).some(({ paxos }) => paxos.isVoter)
      judge.demand(!isVoting || !lostStores.has(disk.storeId), 'replicas', () => `lost broker ${id} votes`)
    }
    return whyNotPlaced(context) ?? whyNotRestored(context)
  })
  return rejection === undefined
}

function restart(broker: SimulatedBroker): void {
  broker.crash()
  broker.start()
}

function whyNotRestored(context: BrokersContext): string | undefined {
  const voterCount = votersOf(context, CONTROLLER_GROUP)!.length
  if (voterCount < (context.brokers.size >= 5 ? 5 : 3)) return `the metadata has ${voterCount} voters`
  for (const { process } of context.brokers.values())
    for (const { name, partitions } of topicsOf(process!))
      for (const placement of partitions)
        if (placement.replicas.length < Math.max(context.replicasMin, replicationFactorOf(placement)))
          return `${name}/${placement.partition} is only on ${placement.replicas.join(', ')}`
  return undefined
}
