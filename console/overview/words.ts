import type { ClusterEvent } from '../api/cluster-state.ts'
import type { Schemas } from '../api/types.ts'
import { countText } from '../ui/format.ts'

const NUMBERS = ['no', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine']

export const countWord = (count: number): string => NUMBERS[count] ?? countText(count)

export function isFailover({ reason }: Schemas['LeaderEvent']): boolean {
  return reason === 'failure' || reason === 'shutdown'
}

/** The elections that have replaced a broker since it went down. */
export function failoverOf(
  events: readonly ClusterEvent[],
  broker: string,
  since: string | undefined,
): Schemas['LeaderEvent'][] {
  if (since === undefined) return []
  return events.flatMap((event) =>
    event.type === 'leader' && event.previous === broker && event.reason === 'failure' && event.time >= since
      ? event
      : [],
  )
}
