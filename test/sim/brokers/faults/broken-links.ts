import type { BrokerId } from '../../../../src/base/ids.ts'
import { majority } from '../../../../src/base/majority.ts'
import type { Random } from '../../../support/random.ts'
import type { BrokersContext } from '../context.ts'

/** Two relays are enough for every connected network of up to this many brokers. */
const ANY_SHAPE_BROKERS_MAX = 5

/** Cuts random links, some in one direction only. All brokers stay connected through the others. */
export function breakLinks(context: BrokersContext, random: Random): void {
  const { network, brokers, trace } = context
  const ids = [...brokers.keys()]
  const tries = ids.length > ANY_SHAPE_BROKERS_MAX ? 2 : random.pick([3, 10, 30])
  for (let count = 0; count < tries; count++) {
    const a = random.pick(ids)
    const b = random.pick(ids.filter((id) => id !== a))
    if (!isLinked(context, a, b) || !hasDetour(context, a, b)) continue
    const isOneWay = random.chance(0.4)
    network.cut(a, b)
    if (!isOneWay) network.cut(b, a)
    trace.fault(`the link from ${a} to ${b} stays down${isOneWay ? ', one-way' : ''}`)
  }
}

/** Whether the broker has two-way links to a majority of `among`, counting itself. */
export function reachesMajority(context: BrokersContext, id: BrokerId, among: readonly BrokerId[]): boolean {
  return (
    among.filter((other) => other === id || isLinked(context, id, other)).length >= majority(among.length)
  )
}

function isLinked({ network }: BrokersContext, a: BrokerId, b: BrokerId): boolean {
  return !network.isCut(a, b) && !network.isCut(b, a)
}

function hasDetour(context: BrokersContext, a: BrokerId, b: BrokerId): boolean {
  const reached = new Set([a])
  for (const from of reached)
    for (const to of context.brokers.keys())
      if (isLinked(context, from, to) && !(from === a && to === b)) reached.add(to)
  return reached.has(b)
}
