import type { Random } from '../../../support/random.ts'
import { PROGRESS_MAX_MS, type Runner } from '../../harness/runner.ts'
import type { SimulatedBroker } from '../broker/broker.ts'
import type { Clients } from '../clients/clients.ts'
import { Probes } from '../clients/probes.ts'
import { isDispensable, whyNotPlaced } from '../oracles/settled.ts'

/**
 * One broker is down while the others confirm records. Then their power fails, and LevelDB's logs are damaged: that of the victim in synced
 * writes, or all of them in an unsynced one. A broker with the records starts last. Returns a name for what was injected.
 */
export async function cutPowerAndDamageLog(
  clients: Clients,
  victim: SimulatedBroker,
  random: Random,
  runner: Runner,
): Promise<string> {
  const { context } = clients
  await runner.until(PROGRESS_MAX_MS, () => whyNotPlaced(context))
  const all = [...context.brokers.values()]
  const others = all.filter((broker) => broker !== victim)
  const [behind, last] = [0, 1].map(() => others.splice(random.integer(others.length), 1)[0]!)
  const mayLose = context.victims.size === 0 && isDispensable(context, victim.id)
  const damage = random.pick(
    mayLose
      ? (['bit', 'bytes', 'bytes', 'bytes', 'torn', 'garbage'] as const)
      : (['torn', 'garbage'] as const),
  )
  const produceFor = async (name: string, ms: number) => {
    const probes = new Probes(context, clients, random.fork(name), name)
    for (let left = ms; left > 0 && probes.whyNotDone() !== undefined; left -= 20) await runner.pass(20)
    return probes
  }

  behind!.crash()
  const before = await produceFor('before-cut', 3_000)
  for (const broker of all) broker.crash()
  context.trace.fault(`the power fails, and leaves damage (${damage}); the victim is broker ${victim.id}`)
  for (const { disk } of damage === 'torn' || damage === 'garbage' ? all : [victim])
    await runner.finish(disk.damageLog(damage, random))
  for (const broker of all) if (broker !== last) broker.start()
  const after = await produceFor('after-cut', 3_000)
  last!.start()

  await runner.until(PROGRESS_MAX_MS, () => {
    // An operator restarts a broker that its peers have fenced.
    if (victim.process?.composition.node.voteEligibility.hasLostWrites === true) victim.crash()
    victim.start()
    const inDoubt = all.find(({ process }) => process?.store.doubt !== undefined)
    return inDoubt === undefined
      ? (before.whyNotDone() ?? after.whyNotDone() ?? whyNotPlaced(context))
      : `broker ${inDoubt.id} is in doubt`
  })
  return `log with ${damage}`
}
