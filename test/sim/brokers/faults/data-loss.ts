import { BY_OPERATOR } from '../../../support/operator.ts'
import { TRACED } from '../../harness/trace.ts'
import type { Random } from '../../../support/random.ts'
import type { BrokerProcess, SimulatedBroker } from '../broker/broker.ts'
import type { Clients } from '../clients/clients.ts'
import { rejectionOf } from '../broker/connection.ts'
import { isDispensable, whyNotPlaced } from '../oracles/settled.ts'
import { PROGRESS_MAX_MS, type Runner } from '../../harness/runner.ts'
import { sleep, type BrokersContext } from '../context.ts'

const REPAIR_EVERY_MS = 300
/** Long enough for several heartbeats. */
const HEARD_MS = 1_000

/** Wipes one broker's disk at a random time during the fault phase. */
export function wipeOnce(
  context: BrokersContext,
  victim: SimulatedBroker,
  { random, onWiped }: { readonly random: Random; readonly onWiped: () => void },
): void {
  const { queue, swarm } = context
  queue.after(random.between(0.3, 0.8) * swarm.faultPhaseMs, () => {
    // A broker that has not joined a cluster has nothing to lose.
    if (context.isHealed || victim.process?.composition.isReady !== true) return
    if (!isDispensable(context, victim.id)) return
    victim.crash()
    victim.disk.wipe(false)
    victim.delayFirstHeartbeat(swarm.firstHeartbeatMs)
    context.trace.note(TRACED.FAULT, victim.id, 0, () => `broker ${victim.id} loses its disk`)
    onWiped()
    queue.after(random.exponential(200), () => victim.start())
  })
}

/** Forces the removal of a lost store, and retries until its broker has rejoined with the new store. */
export async function repair(clients: Clients, victim: SimulatedBroker, random: Random): Promise<void> {
  const { context } = clients
  while (!victim.isReady) {
    const at = clients.anyBroker(random)
    const note = (how: string): void =>
      context.trace.note(
        TRACED.CLIENT,
        at.id,
        how.length,
        () => `force the removal of the store of broker ${victim.id} at broker ${at.id}: ${how}`,
      )
    try {
      if (at !== victim)
        note((await at.ask(async ({ operations }) => operations.remove(victim.id, true, BY_OPERATOR))).state)
    } catch (error) {
      note(rejectionOf(error).code)
    }
    await sleep(context, REPAIR_EVERY_MS)
  }
}

/**
 * Removes synced writes from a disk. It first waits until the peers have seen the journal position, because only they
 * can detect the loss. Returns whether any data was lost.
 */
export async function loseData(
  context: BrokersContext,
  victim: SimulatedBroker,
  by: { readonly dataLoss: 'truncate' | 'restore'; readonly random: Random; readonly runner: Runner },
): Promise<boolean> {
  const { dataLoss, random, runner } = by
  const { disk } = victim
  await runner.until(PROGRESS_MAX_MS, () => whyNotPlaced(context))
  // Brokers may have been removed.
  if (!isDispensable(context, victim.id)) return false
  victim.crash()
  disk.copy()
  victim.start()
  await runner.until(PROGRESS_MAX_MS, () => whyNotPlaced(context))
  await runner.pass(HEARD_MS)
  const known = (victim.process as BrokerProcess).store.durableLsn
  await runner.pass(HEARD_MS)
  victim.crash()
  const hasLostData = await runner.finish(
    dataLoss === 'restore'
      ? disk.restore(known)
      : disk.loseEnd(known - 1 - random.integer(3), random.chance(0.7)),
  )
  const what = `broker ${victim.id} loses data (${dataLoss})${hasLostData ? '' : ' without effect'}`
  context.trace.note(TRACED.FAULT, victim.id, what.length, () => what)
  const { storeId } = disk
  victim.start()
  if (!hasLostData) return false
  await runner.until(PROGRESS_MAX_MS, () =>
    disk.storeId !== storeId || victim.process?.composition.node.voteEligibility.hasLostWrites === true
      ? undefined
      : 'the data loss is undetected',
  )
  victim.crash()
  victim.start()
  return true
}
