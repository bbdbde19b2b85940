// A power cut in combination with other faults: a broker that is already away, a damaged file, and any order of return.
import { setTimeout as pause } from 'node:timers/promises'
import { TORN_WAIT_MS } from '../../../../src/replication/routing/vote-survey.ts'
import { within } from '../../../support/eventually.ts'
import { Random } from '../../../support/random.ts'
import { damageAnyRegion } from '../../flips/regions.ts'
import type { ChaosCluster } from '../chaos-cluster.ts'
import { REPLICAS, shuffled, type Fault } from '../schedule.ts'
import { storeIdIn, type DamageNotes } from './damage.ts'

const AWAY_CHANCE = 2 / 3
const LATE_CHANCE = 3 / 4
/** This many receipts show that the running brokers have gone on without the others. */
const RECEIPTS = 10
/** The time for those receipts where another fault may rightly prevent them. A broker that mistakes damage for a torn write votes within it. */
export const CHANCE_MS = TORN_WAIT_MS + 2_000
/** The time for them where no fault may prevent them. */
const DEMAND_MS = 90_000

/** Cuts the power of one broker, whose host then answers no packet. Returns a function that starts it again. */
export async function cutOne(
  cluster: ChaosCluster,
  id: number,
  random: Random,
): Promise<() => Promise<void>> {
  const reappear = cluster.machine(id).host.vanish()
  await cluster.cutPower([id], random)
  return () => {
    reappear()
    return cluster.launch(id)
  }
}

/** Cuts the power of all brokers, and for `power-cut-damage` then damages a file of one. Returns a function that starts them again. */
export async function cutAll(
  cluster: ChaosCluster,
  { kind, brokers, amount }: Fault,
  notes: DamageNotes,
): Promise<() => Promise<void>> {
  const { damagedDisks, say } = notes
  const random = new Random(amount)
  const order = shuffled(brokers, random)
  const isLastLate = brokers.length >= REPLICAS && random.chance(LATE_CHANCE)
  if (random.chance(AWAY_CHANCE)) {
    say(`  broker ${brokers.at(-1)} is already down`)
    await cluster.end(brokers.at(-1)!, 'SIGKILL')
    await getsReceipts(notes, CHANCE_MS)
  }
  await cluster.cutPower(brokers, random.fork('cut'))
  if (kind === 'power-cut-damage') {
    const id = damagedDisks.victim(brokers[0]!)
    const { dataFolder, disk } = cluster.machine(id)
    damagedDisks.markDamaged(id, storeIdIn(dataFolder))
    cluster.allowDamage(id)
    say(`  broker ${id}: ${damageAnyRegion(dataFolder, random.fork('damage'))}`)
    disk.sync()
  }
  return async () => {
    const [first, last] = [order.slice(0, -1), order.at(-1)!]
    for (const id of first) await cluster.launch(id)
    if (isLastLate) {
      const isOrdinary = damagedDisks.incidents.length === 0
      // On a busy machine, elections take longer just as starts do.
      const startMs = await cluster.untilOneListens(first).catch(() => 0)
      const works = await getsReceipts(notes, isOrdinary ? DEMAND_MS : CHANCE_MS + startMs)
      const sentence = `${first.join(' and ')} ${works ? 'work' : 'do not work'} before broker ${last} returns`
      if (isOrdinary && !works) notes.wrong(`After a power cut without damage, brokers ${sentence}.`)
      else say(`  brokers ${sentence}`)
    } else await pause(random.integer(500))
    await cluster.launch(last)
  }
}

/** Whether the producers get a few more receipts in this time. */
export function getsReceipts({ receiptCount }: DamageNotes, timeoutMs: number): Promise<boolean> {
  const wanted = receiptCount() + RECEIPTS
  return within(timeoutMs, () => {
    if (receiptCount() < wanted) throw new Error('The producers get no receipts.')
    return true
  }).catch(() => false)
}
