import { LEASE_MS } from '../swarm.ts'
import type { TestedGroup } from '../tested-group.ts'
import type { Caller } from './caller.ts'
import { HeldDelivery, type Report } from './held-delivery.ts'
import { storeOutput } from './outputs.ts'

const RESPONSE_MS_MAX = 6_000
/** Longer than a group may take to catch up, so that a fetch that is never woken shows as a lack of progress. */
const FINAL_WAIT_MS = 300_000

/** Fetches and settles records, each time at a random broker. In an ordered group it borrows partitions. */
export class Worker {
  readonly #caller: Caller
  readonly #group: TestedGroup
  #fetchCount = 0

  constructor(caller: Caller, group: TestedGroup) {
    this.#caller = caller
    this.#group = group
  }

  async run(): Promise<void> {
    const caller = this.#caller
    let report: Report | undefined
    while (!caller.stage.over.aborted) {
      const delivery = await this.#fetch(report)
      if (delivery === undefined) await caller.backOff()
      report = delivery && (await this.#work(delivery))
      // Otherwise the report travels with the next fetch.
      if (report === undefined || caller.random.chance(0.5)) continue
      await this.#settle(report)
      report = undefined
    }
  }

  async #fetch(report: Report | undefined): Promise<HeldDelivery | undefined> {
    const caller = this.#caller
    const group = this.#group
    const { random, stage, nowMs: askedMs } = caller
    const request = {
      mode: group.mode,
      limit: 1 + random.integer(8),
      bytesMax: random.pick([30, 1e6, 1e6]),
      waitMs: stage.clients.isOver ? FINAL_WAIT_MS : random.pick([0, 1_000, 4_000]),
      idempotencyKey: random.chance(0.5) ? `${caller.name}-${++this.#fetchCount}` : undefined,
      settle: report && [report.settlement],
    }
    while (!stage.over.aborted) {
      const patienceMs = caller.suffers('hang up', 2)
        ? random.exponential(30)
        : request.waitMs + RESPONSE_MS_MAX
      const signal = caller.timeout(patienceMs)
      const broker = stage.clients.anyBroker(random)
      const { incarnation, machine } = broker
      // A paused broker notices the closed connection only when it resumes. Behind a proxy, it may never notice.
      const closed = new AbortController()
      if (request.waitMs === FINAL_WAIT_MS || random.chance(0.7))
        signal.addEventListener('abort', () => machine.inProcess(incarnation, () => closed.abort(null)))
      const response = await caller.call(
        'fetch',
        (ports) => ports.groups.fetch(group.refAt(ports), { ...request, signal: closed.signal }),
        { broker, signal },
      )
      if ('value' in response && !caller.suffers('lose a response')) {
        const { lost, delivery } = response.value
        report?.confirm({ lost })
        return delivery === undefined ? undefined : new HeldDelivery(caller, group, response.value, askedMs)
      }
      await caller.backOff()
    }
    return undefined
  }

  /** Returns the last report, or undefined after a crash. A worker that hangs carries on after its lease has ended. */
  async #work(delivery: HeldDelivery): Promise<Report | undefined> {
    const caller = this.#caller
    const { random } = caller
    for (;;) {
      await caller.sleep(caller.suffers('hang') ? random.between(0, 2 * LEASE_MS) : random.exponential(20))
      if (caller.suffers('crash a worker', this.#group.isPoison(delivery.open[0]!) ? 10 : 0.5)) break
      if (caller.suffers('extend', 3)) await this.#settle(delivery.report(true))
      await this.#process(delivery)
      if (delivery.open.length === 0) return delivery.report(false)
      if (random.chance(0.1)) await this.#settle(delivery.report(false))
    }
    delivery.crash()
    return undefined
  }

  async #process(delivery: HeldDelivery): Promise<void> {
    const caller = this.#caller
    const group = this.#group
    const job = delivery.open[0]!
    if (caller.suffers('abandon', 0.5)) return delivery.finishAll('abandoned')
    if (caller.suffers('release')) delivery.finish('released')
    else if (caller.suffers('fail')) delivery.finish('failed', caller.random.integer(3_000))
    else if (group.isPoison(job)) delivery.finish('failed')
    else delivery.finish((await storeOutput(caller, group, job)) ? 'done' : 'released')
    if (group.mode === 'ordered' && job.work.result !== 'done') delivery.finishAll('released')
  }

  async #settle(report: Report): Promise<void> {
    const caller = this.#caller
    const send = () =>
      caller.call('settle', (ports) => ports.groups.settle(this.#group.refAt(ports), report.settlement), {
        signal: caller.timeout(RESPONSE_MS_MAX),
      })
    if (caller.suffers('repeat a request', 3))
      caller.spawn('late settle', caller.sleep(caller.random.exponential(LEASE_MS / 3)).then(send))
    for (;;) {
      const response = await send()
      if ('value' in response && !caller.suffers('lose a response')) return report.confirm(response.value)
      await caller.backOff()
    }
  }
}
