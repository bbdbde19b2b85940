import type { Ports } from '../../../../src/api/service/ports.ts'
import { HTTP_STATUS } from '../../../../src/api/http/problem.ts'
import type { Random } from '../../../support/random.ts'
import { TRACED } from '../../harness/trace.ts'
import type { SimulatedBroker } from '../../brokers/broker/broker.ts'
import { rejectionOf, type Rejection } from '../../brokers/broker/connection.ts'
import type { Clients } from '../../brokers/clients/clients.ts'
import { sleep } from '../../brokers/context.ts'
import type { GroupsContext } from '../faults.ts'

const RETRY_MS = 300

/** What all clients of consumer groups share. */
export interface Stage {
  readonly context: GroupsContext
  readonly clients: Clients
  /** The faults and rare events that have occurred. */
  readonly injected: Set<string>
  /** The clients and calls that have not ended. */
  readonly running: Set<{ readonly name: string }>
  /** Aborted when the consumers must stop. */
  readonly over: AbortSignal
}

type Response<Value> = { readonly value: Value } | Rejection

interface CallOptions {
  readonly broker?: SimulatedBroker
  /** The client errors that this call may get. Any other one violates a rule. */
  readonly expected?: readonly Rejection['code'][]
  /** Ends the wait for the response. The broker may still carry out the call. */
  readonly signal?: AbortSignal
}

/** Makes the calls of one client, and draws its faults. */
export class Caller {
  readonly name: string
  readonly stage: Stage
  readonly random: Random

  constructor(name: string, stage: Stage, random: Random) {
    this.name = name
    this.stage = stage
    this.random = random.fork(name)
  }

  get nowMs(): number {
    return this.stage.context.queue.nowMs
  }

  sleep(delayMs: number): Promise<void> {
    return sleep(this.stage.context, delayMs)
  }

  backOff(): Promise<void> {
    return this.sleep(this.random.exponential(RETRY_MS))
  }

  /** Draws whether a client fault happens now. None happens after the fault phase. */
  suffers(fault: string, weight = 1): boolean {
    const { context, injected } = this.stage
    if (context.isHealed || !this.random.chance(weight * context.swarm.mishapRate)) return false
    injected.add(fault)
    this.note(fault)
    return true
  }

  note(what: string, detail?: unknown): void {
    const brief = (key: string, value: unknown) =>
      key === 'batch' ? undefined : key === 'record' ? (value as { offset: number }).offset : value
    this.stage.context.trace.note(
      TRACED.CLIENT,
      0,
      what.length,
      () => `${this.name}: ${what} ${JSON.stringify(detail, brief) ?? ''}`,
    )
  }

  /** Lets work continue in the background. It must have ended by the end of the run. */
  spawn(what: string, work: Promise<unknown>): void {
    const { running, context } = this.stage
    const task = { name: `${this.name} (${what})` }
    running.add(task)
    work.then(
      () => running.delete(task),
      (error: unknown) => context.failed(error),
    )
  }

  /** Sends one request, by default to a random broker. */
  call<Value>(
    what: string,
    request: (ports: Ports) => Promise<Value>,
    options: CallOptions = {},
  ): Promise<Response<Value>> {
    const { broker = this.stage.clients.anyBroker(this.random), expected = [], signal } = options
    return new Promise((resolve) => {
      const giveUp = (): void => resolve({ code: 'lost', isDefinite: false })
      signal?.addEventListener('abort', giveUp)
      const responding = broker
        .ask(async (ports) => request(ports))
        .then(
          (value) => ({ value }),
          (error: unknown) => this.#rejection(what, error, expected),
        )
      const receive = (response: Response<Value>): void => {
        signal?.removeEventListener('abort', giveUp)
        this.note(`${what} at broker ${broker.id}:`, 'value' in response ? response.value : response.code)
        resolve(response)
      }
      this.spawn(what, responding.then(receive))
    })
  }

  /** Repeats a request until it succeeds. */
  async insist<Value>(
    what: string,
    request: (ports: Ports) => Promise<Value | undefined>,
    options?: CallOptions,
  ): Promise<Value> {
    for (;;) {
      const response = await this.call(what, request, options)
      if ('value' in response && response.value !== undefined) return response.value
      await this.backOff()
    }
  }

  /** Aborted after the delay, or when the consumers must stop. */
  timeout(delayMs: number): AbortSignal {
    const { context, over } = this.stage
    const controller = new AbortController()
    const abort = (): void => {
      over.removeEventListener('abort', abort)
      controller.abort(null)
    }
    over.addEventListener('abort', abort)
    context.queue.after(delayMs, abort)
    return controller.signal
  }

  #rejection(what: string, error: unknown, expected: readonly Rejection['code'][]): Rejection {
    const rejection = rejectionOf(error)
    const { code } = rejection
    const isTemporary =
      code === 'refused' || code === 'lost' || code === 'overloaded' || HTTP_STATUS[code] >= 500
    this.stage.context.judge.demand(
      isTemporary || expected.includes(code),
      'rejection',
      () => `${this.name}: ${what} got ${code}: ${String(error)}`,
    )
    return rejection
  }
}
