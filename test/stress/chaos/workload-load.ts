import type { Random } from '../../support/random.ts'
import { Meetings } from '../../workload/meetings.ts'
import { type Feature, drawPlan } from '../../workload/plan.ts'
import type { Target } from '../../workload/stage.ts'
import { Workload } from '../../workload/workload.ts'

interface Options {
  readonly target: Target
  readonly random: Random
  say(sentence: string): void
  wrong(sentence: string): void
}

/** Real brokers take more load than simulated ones, and a generation of the topics should meet a fault. */
const PACE = { durationMs: 6_000, pauseMs: 250 }

/** Runs the workload of test/workload again and again, each time with other features and new topics. */
export class WorkloadLoad {
  readonly #meetings = new Meetings()
  readonly #running: Promise<unknown>
  #count = 0
  #isStopping = false

  constructor(options: Options) {
    // A run often waits for a fault to end, so two share the cluster. It can be the standby of only one of them.
    this.#running = Promise.all([this.#run(options), this.#run(options, 'standby')])
  }

  /** Waits for the end of the present run. */
  async finish(): Promise<Meetings> {
    this.#isStopping = true
    await this.#running
    return this.#meetings
  }

  async #run({ target, random, say, wrong }: Options, without?: Feature): Promise<void> {
    while (!this.#isStopping) {
      const name = `workload-${++this.#count}`
      const drawn = drawPlan(random.fork(`plan of ${name}`))
      const plan = { ...drawn, ...PACE, features: drawn.features.filter((feature) => feature !== without) }
      const workload = new Workload(target, plan, random.fork(name), name)
      say(`${name}: ${plan.features.join(', ')}`)
      await workload.run().catch((error: Error) => wrong(`${name}: ${error.stack}\n${JSON.stringify(plan)}`))
      this.#meetings.add(workload.effects)
    }
  }
}
