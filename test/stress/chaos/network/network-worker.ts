import { parentPort, workerData } from 'node:worker_threads'
import { invariant } from '../../../../src/base/invariant.ts'
import { BrokerProxy } from './broker-proxy.ts'
import { Link, type LinkFault } from './link.ts'
import type { Answer, Gate, NetworkCommand, NumberedCommand } from './commands.ts'

/** All links and proxies. They run in a worker thread (see `network.ts`). */
class Wires {
  readonly #proxies: ReadonlyMap<number, BrokerProxy>
  readonly #links = new Map<string, Link>()
  readonly #faults = new Map<number, LinkFault>()

  constructor(gates: readonly Gate[]) {
    this.#proxies = new Map(
      gates.map(({ id, port, targetPort, tls }) => [
        id,
        new BrokerProxy({
          port,
          targetPort,
          tls,
          linkFrom: (opener) => this.#link(opener, id),
          linkTo: (opener) => this.#link(id, opener),
        }),
      ]),
    )
  }

  async carryOut(order: NetworkCommand): Promise<void> {
    switch (order.kind) {
      case 'open':
        return this.#proxy(order.id).open()
      case 'refuse':
        return this.#proxy(order.id).refuse()
      case 'inject':
        return this.#link(order.from, order.to).add(this.#fault(order))
      case 'repair':
        return this.#link(order.from, order.to).remove(this.#fault(order))
    }
  }

  /** All links share one object per fault, although each command carries a copy. */
  #fault({ name, fault }: Extract<NetworkCommand, { readonly kind: 'inject' | 'repair' }>): LinkFault {
    const known = this.#faults.get(name)
    if (known === undefined) this.#faults.set(name, fault)
    return known ?? fault
  }

  #proxy(id: number): BrokerProxy {
    const proxy = this.#proxies.get(id)
    invariant(proxy !== undefined, `There is no broker ${id}.`)
    return proxy
  }

  #link(from: number, to: number): Link {
    const name = `${from} to ${to}`
    let link = this.#links.get(name)
    if (link === undefined) this.#links.set(name, (link = new Link()))
    return link
  }
}

const port = parentPort
invariant(port !== null, 'The network runs in a thread of its own.')
const wires = new Wires(workerData as readonly Gate[])
port.on('message', ({ number, order }: NumberedCommand) => {
  wires.carryOut(order).then(
    () => port.postMessage({ number } satisfies Answer),
    (error: unknown) => port.postMessage({ number, error: String(error) } satisfies Answer),
  )
})
