import { authorOf, type Principal } from '../../../src/services/access/principal.ts'
import { permits } from '../../../src/services/access/requirements.ts'
import type { Ports } from '../../../src/api/service/ports.ts'
import type { BrokerId } from '../../../src/base/ids.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import type { Random } from '../../support/random.ts'
import { PROGRESS_MAX_MS, type Runner } from '../harness/runner.ts'
import type { SimulatedBroker } from '../brokers/broker/broker.ts'
import { rejectionOf } from '../brokers/broker/connection.ts'
import type { Clients } from '../brokers/clients/clients.ts'
import { sleep } from '../brokers/context.ts'
import type { Workload } from '../brokers/world.ts'

const STEP_MS = 150
/** Former keys stay in use for this many generations, so that they meet restarts. */
const FORMER_KEYS_MAX = 3
const ADMIN = { name: 'admin', grants: ['admin'], limits: {} }

interface TestedKey {
  readonly id: string
  readonly text: string
  /** Set by the response to the revocation. */
  behind?: readonly BrokerId[]
}

/** An operator keeps creating and revoking administrator keys, while their holders keep using them. */
export class KeysWorkload implements Workload {
  readonly statistics = { 'keys revoked': 0, 'uses rejected on apply': 0 }
  readonly #clients: Clients
  readonly #runner: Runner
  readonly #random: Random
  readonly #keys: TestedKey[] = []
  #runningCount = 0

  constructor(clients: Clients, runner: Runner, random: Random) {
    this.#clients = clients
    this.#runner = runner
    this.#random = random
  }

  async begin(): Promise<void> {
    this.#repeat(() => this.#operate())
    this.#repeat(() => this.#operate())
    for (const broker of this.#clients.context.brokers.values()) this.#repeat(() => this.#use(broker))
  }

  finish(): Promise<void> {
    return this.#runner.until(PROGRESS_MAX_MS, () =>
      this.#runningCount > 0 ? 'key holders wait' : undefined,
    )
  }

  #repeat(step: () => Promise<void>): void {
    const { context } = this.#clients
    const run = async () => {
      this.#runningCount++
      while (!this.#clients.isOver) {
        await sleep(context, this.#random.exponential(STEP_MS))
        await step()
      }
      this.#runningCount--
    }
    run().catch((error: unknown) => context.failed(error))
  }

  async #operate(): Promise<void> {
    const anyBroker = () => this.#clients.anyBroker(this.#random)
    const created = await attempt(anyBroker(), ({ access }) => access.createApiKey(ADMIN, BY_OPERATOR))
    if (created === undefined) return
    const key: TestedKey = { id: created.value.id, text: created.text }
    this.#keys.push(key)
    if (this.#keys.length > FORMER_KEYS_MAX) this.#keys.shift()
    await sleep(this.#clients.context, this.#random.exponential(STEP_MS))
    const isRestricted = this.#random.chance(0.3)
    const revoked = await attempt(anyBroker(), ({ access }) =>
      isRestricted
        ? access.alterApiKey(key.id, { grants: ['observe'] }, undefined, BY_OPERATOR)
        : access.revokeApiKey(key.id, undefined, BY_OPERATOR),
    )
    if (revoked === undefined) return
    key.behind = revoked.brokersBehind
    this.statistics['keys revoked']++
    for (const broker of this.#clients.context.brokers.values())
      this.#identify(broker, key).catch((error: unknown) => this.#clients.context.failed(error))
  }

  /** Tries to create a further key, as a revoked administrator would. */
  async #use(broker: SimulatedBroker): Promise<void> {
    if (this.#keys.length === 0) return
    const key = this.#random.pick(this.#keys)
    const principal = await this.#identify(broker, key)
    if (principal === undefined) return
    // The body of the request may arrive slowly.
    await sleep(this.#clients.context, this.#random.exponential(STEP_MS))
    const wasRevoked = key.behind !== undefined
    const created = await attempt(broker, ({ access }) => access.createApiKey(ADMIN, authorOf(principal)))
    if (!wasRevoked) return
    this.#clients.context.judge.demand(
      created === undefined,
      'revocation',
      () => 'a revoked key created a key',
    )
    this.statistics['uses rejected on apply']++
  }

  /** Returns the principal if the broker takes the key for an administrator. */
  async #identify(broker: SimulatedBroker, key: TestedKey): Promise<Principal | undefined> {
    const { behind } = key
    const caller = {
      authorization: `Bearer ${key.text}`,
      address: '127.0.0.1',
      isRelayed: false,
      isPrivate: true,
    }
    const principal = await attempt(broker, async ({ access }) => access.identify(caller))
    if (principal === undefined || !permits(principal.grants, 'admin')) return undefined
    this.#clients.context.judge.demand(
      behind === undefined || behind.includes(broker.id),
      'revocation',
      () => `broker ${broker.id} accepts a revoked key, but only ${JSON.stringify(behind)} were behind`,
    )
    return principal
  }
}

/** Undefined if the call failed with an error that a client may see. */
function attempt<Value>(
  broker: SimulatedBroker,
  call: (ports: Ports) => Promise<Value>,
): Promise<Value | undefined> {
  return broker.ask(async (ports) => call(ports)).catch((error: unknown) => void rejectionOf(error))
}
