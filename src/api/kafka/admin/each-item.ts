import { setImmediate as nextTurn } from 'node:timers/promises'
import { SynodError } from '../../../base/errors.ts'
import type { KafkaCall } from '../handler.ts'
import { KafkaError, type ErrorScope, type KafkaFailure } from '../wire/errors.ts'

/** How many items of one request, such as its topics, are processed concurrently. */
const RUNNING_MAX = 8
/** The estimated memory of each field or list element in an item's result, which is charged to the response pool. */
const ENTRY_BYTES = 150

/** The result for one item of a request, such as a topic: its response fields, or an error. */
export type ItemResult<Fields = object> = Partial<Fields> & {
  readonly errorCode?: number
  readonly errorMessage: string | null
}

/**
 * Runs `work` on each item of a request, such as its topics, and returns the results in order. Items fail independently, and a duplicate
 * fails without being tried. It pauses for other callers and for the rate limit, and stops if the client leaves.
 */
export async function eachItem<Item, Fields extends object = object>(
  call: KafkaCall,
  items: readonly Item[],
  keyOf: (item: Item) => string,
  work: (item: Item) => Promise<Fields | void>,
  scope?: ErrorScope,
): Promise<(readonly [Item, ItemResult<Fields>])[]> {
  const { signal, caller } = call
  const byKey = new Map<string, { readonly item: Item; readonly isRepeated: boolean }>()
  for (const item of items) byKey.set(keyOf(item), { item, isRepeated: byKey.has(keyOf(item)) })
  // Reserve memory for the results: a short request can have a long response, which is held until the last item is done.
  const claim = caller.account.claim('responses')
  const attempt = async ({ item, isRepeated }: { item: Item; isRepeated: boolean }) => {
    try {
      if (isRepeated) throw new KafkaError('INVALID_REQUEST', 'The request names it more than once.')
      const result = { errorMessage: null, ...(await work(item)) }
      caller.account.grow(claim, ENTRY_BYTES * Object.values(result).flat().length)
      return [item, result] as const
    } catch (error) {
      return [item, call.failure(error, scope && { scope })] as const
    }
  }
  const distinct = [...byKey.values()]
  const results = []
  let stopped: KafkaFailure | undefined
  for (let first = 0; first < distinct.length; first += RUNNING_MAX) {
    const some = distinct.slice(first, first + RUNNING_MAX)
    if (first > 0 && !signal.aborted)
      await (caller.meter.payOff('requestsPerSecond', () => !signal.aborted) ?? nextTurn())
    if (first > 0 && signal.aborted) {
      stopped ??= call.failure(
        new SynodError('draining', 'The connection is closing, so this was not tried.'),
      )
      for (const { item } of some) results.push([item, stopped] as const)
    } else results.push(...(await Promise.all(some.map(attempt))))
  }
  claim.release()
  caller.meter.payPartitions(items.length)
  return results as (readonly [Item, ItemResult<Fields>])[]
}
