import type { Random } from '../../../support/random.ts'
import type { DataLoss } from '../../harness/swarm.ts'
import type { SimulatedBroker } from '../broker/broker.ts'
import type { CoreContext } from '../context.ts'

/**
 * Makes one broker lose synced data, once. The loss is detectable only if peers saw the lost journal positions, so it
 * is limited to positions that a majority has seen. With reconfiguration, all peers must have seen them.
 */
export class DataLossInjector {
  private readonly context: CoreContext
  private readonly random: Random
  private readonly victim: SimulatedBroker

  constructor(context: CoreContext, random: Random, victim: SimulatedBroker) {
    this.context = context
    this.random = random
    this.victim = victim
    const { dataLoss, faultPhaseMs } = context.swarm
    if (dataLoss === 'none') return
    const atMs = random.between(0.3, 0.7) * faultPhaseMs
    if (dataLoss === 'restore') this.at(atMs * random.between(0.3, 0.9), () => this.copy())
    this.at(atMs, () => this.loseData(dataLoss))
  }

  private at(ms: number, run: () => void): void {
    const { queue } = this.context
    queue.after(ms, () => {
      if (!this.context.isHealed) run()
    })
  }

  /** Takes a backup while the broker is down. */
  private copy(): void {
    this.victim.crash()
    this.victim.disk.copy()
    this.restart()
  }

  private loseData(dataLoss: Exclude<DataLoss, 'none'>): void {
    const { context, victim } = this
    victim.crash()
    this.damage(dataLoss).then(
      (isDamaged) => {
        const newStore =
          dataLoss === 'wipe' && context.mutant.keepsStoreId !== true ? victim.disk.storeId : undefined
        for (const group of isDamaged ? context.groups : [])
          context.oracles.of(group).protocol.lostWrites(victim.id, newStore)
        context.trace.fault(
          `data loss (${dataLoss}) on broker ${victim.id}${isDamaged ? '' : ' has no effect'}`,
        )
        this.restart()
      },
      (error: unknown) => context.failed(error),
    )
  }

  private async damage(dataLoss: Exclude<DataLoss, 'none'>): Promise<boolean> {
    const { victim, random, context } = this
    const known = this.knownToMajority()
    if (dataLoss === 'restore') return victim.disk.restore(known)
    if (dataLoss === 'truncate') return victim.disk.loseEnd(known - 1 - random.integer(3), random.chance(0.7))
    victim.disk.wipe(context.mutant.keepsStoreId === true)
    return true
  }

  private restart(): void {
    this.context.queue.after(this.random.exponential(100), () => this.victim.start())
  }

  /** The highest position of the victim's journal that some peer in every possible majority has seen. */
  private knownToMajority(): number {
    const { brokers, swarm } = this.context
    const known: number[] = []
    for (const broker of brokers.values())
      if (broker !== this.victim) known.push(broker.highestSeenLsn(this.victim.disk.storeId))
    const isAnyAsked = swarm.reconfigureEveryMs !== Infinity
    const needed = isAnyAsked ? known.length : brokers.size - Math.floor(brokers.size / 2)
    return known.sort((a, b) => b - a)[needed - 1] ?? 0
  }
}
