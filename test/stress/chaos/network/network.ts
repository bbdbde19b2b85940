import { Worker } from 'node:worker_threads'
import { invariant } from '../../../../src/base/invariant.ts'
import type { LinkFault } from './link.ts'
import type { Answer, Gate, NetworkCommand, NumberedCommand } from './commands.ts'

interface OpenOrder {
  resolve(): void
  reject(error: Error): void
}

/**
 * The network between the brokers. It runs in its own thread, because busy clients and checks would otherwise starve
 * the proxies and partition the whole cluster. That once left five idle brokers leaderless for fourteen minutes.
 */
export class Network {
  readonly #worker: Worker
  readonly #open = new Map<number, OpenOrder>()
  readonly #faultNames = new Map<LinkFault, number>()
  #count = 0

  constructor(gates: readonly Gate[]) {
    this.#worker = new Worker(new URL('./network-worker.js', import.meta.url), { workerData: gates })
    this.#worker.on('message', (answer: Answer) => this.#answered(answer))
    this.#worker.on('error', (error) => this.#failAll(error))
  }

  /** Resolves when connections to this broker are accepted. Call it when its process begins. */
  open(id: number): Promise<void> {
    return this.#order({ kind: 'open', id })
  }

  /** Refuses new connections, as a machine does after the process has exited. Data in flight is still delivered. */
  refuse(id: number): Promise<void> {
    return this.#order({ kind: 'refuse', id })
  }

  inject(from: number, to: number, fault: LinkFault): Promise<void> {
    const name = this.#faultNames.get(fault) ?? ++this.#count
    this.#faultNames.set(fault, name)
    return this.#order({ kind: 'inject', from, to, fault, name })
  }

  repair(from: number, to: number, fault: LinkFault): Promise<void> {
    const name = this.#faultNames.get(fault)
    invariant(name !== undefined, 'Only an active fault can be repaired.')
    return this.#order({ kind: 'repair', from, to, fault, name })
  }

  async close(): Promise<void> {
    await this.#worker.terminate()
    this.#failAll(new Error('The network is closed.'))
  }

  #order(order: NetworkCommand): Promise<void> {
    const number = ++this.#count
    return new Promise((resolve, reject) => {
      this.#open.set(number, { resolve, reject })
      this.#worker.postMessage({ number, order } satisfies NumberedCommand)
    })
  }

  #answered({ number, error }: Answer): void {
    const open = this.#open.get(number)
    this.#open.delete(number)
    if (error === undefined) open?.resolve()
    else open?.reject(new Error(error))
  }

  #failAll(error: Error): void {
    for (const { reject } of this.#open.values()) reject(error)
    this.#open.clear()
  }
}
