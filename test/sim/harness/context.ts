import type { EventQueue } from '../../support/event-queue.ts'
import type { Random } from '../../support/random.ts'
import type { Judge } from './judge.ts'
import type { Network } from './network.ts'
import type { SharedSwarm } from './swarm.ts'
import type { Trace } from './trace.ts'

/** The state of a run that both simulators have. */
export interface SimulationContext {
  readonly queue: EventQueue
  readonly network: Network
  readonly trace: Trace
  readonly judge: Judge
  readonly swarm: SharedSwarm
  /** The fault phase is over. */
  readonly isHealed: boolean
  /** Ends the run with an error that no caller can catch. */
  failed(error: unknown): void
}

/** Calls `run` at random times, on average every `everyMs`, until the fault phase ends. Infinity means never. */
export function repeat(context: SimulationContext, random: Random, everyMs: number, run: () => void): void {
  if (everyMs === Infinity) return
  context.queue.after(random.exponential(everyMs), () => {
    if (context.isHealed) return
    run()
    repeat(context, random, everyMs, run)
  })
}
