import { SYSTEM_CLOCK } from '../../base/time/clock.ts'
import { Ticker } from '../../base/time/ticker.ts'
import type { Composition } from '../composition.ts'

const ASK_MS = 1_000

/**
 * A broker that does not vote on the metadata takes no part in its elections. It learns who the controller is, and that there
 * is none, only from its calls. So it calls regularly, or its status and its alerts would be wrong while it is idle.
 */
export function monitorController(composition: Pick<Composition, 'control'>): Ticker {
  return new Ticker(SYSTEM_CLOCK, ASK_MS, async () => {
    const { control } = composition
    if (control === undefined || control.group.replica.paxos.isVoter) return
    // After a failure the router knows no controller, which the health monitor reports.
    await control.services.calls.catchUp().catch(() => undefined)
  })
}
