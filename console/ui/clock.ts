import { clockOffsetMs } from '../api/cluster.ts'
import { nowMs } from './time.ts'

/** The time on the cluster's clock, which dates its events. A component that calls this renders again every second. */
export function clusterNowMs(): number {
  return Math.max(nowMs.value, Date.now()) + clockOffsetMs.peek()
}
