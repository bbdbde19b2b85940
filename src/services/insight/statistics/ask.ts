import type { Call } from '../../../replication/routing/call.ts'
import { CONTROLLER_GROUP, type BrokerId } from '../../../base/ids.ts'
import type { Sources } from './sources.ts'

/** Short, so that a stalled broker that is not yet suspected delays a response only a little. */
const TIMEOUT_MS = 1_000

/** Resolves with undefined if the broker does not respond in time, or is too old to know the call. */
export function ask<Request, Reply>(
  { router }: Sources,
  broker: BrokerId,
  call: Call<Request, Reply>,
  request: Request,
  timeoutMs = TIMEOUT_MS,
): Promise<Reply | undefined> {
  return router.calls.at(broker, call, request, { group: CONTROLLER_GROUP, timeoutMs }).catch(() => undefined)
}

/** The replies of all live brokers that respond. */
export async function askAll<Reply>(
  sources: Sources,
  call: Call<undefined, Reply>,
): Promise<ReadonlyMap<BrokerId, Reply>> {
  const brokers = sources.liveBrokers()
  const replies = await Promise.all(brokers.map((broker) => ask(sources, broker, call, undefined)))
  return new Map(replies.flatMap((reply, index) => (reply === undefined ? [] : [[brokers[index]!, reply]])))
}

/**
 * Gets each item handled by one of its `brokers`, which are tried in order. A round calls `handle` once per broker, and
 * `handle` resolves with the items that the broker failed to handle. Returns the items that no broker has handled.
 */
export async function askInTurn<Item extends { readonly brokers: readonly BrokerId[] }>(
  items: readonly Item[],
  handle: (broker: BrokerId, items: readonly Item[]) => Promise<readonly Item[]>,
): Promise<readonly Item[]> {
  const missing: Item[] = []
  for (let round = 0, open = items; open.length > 0; round++) {
    const byBroker = new Map<BrokerId, Item[]>()
    for (const item of open) {
      const broker = item.brokers[round]
      if (broker === undefined) missing.push(item)
      else if (byBroker.has(broker)) byBroker.get(broker)!.push(item)
      else byBroker.set(broker, [item])
    }
    open = (await Promise.all([...byBroker].map(([broker, asked]) => handle(broker, asked)))).flat()
  }
  return missing
}
