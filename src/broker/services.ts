import type { Ports } from '../api/service/ports.ts'
import type { SynodError } from '../base/errors.ts'
import type { Node, RunningService } from '../replication/node.ts'
import { groupsService } from '../services/groups/service.ts'
import { insightService } from '../services/insight/service.ts'
import { producerExpiryService } from '../services/log/producer-expiry.ts'
import { logService } from '../services/log/service.ts'
import { accessService } from '../services/metadata/access/service.ts'
import type { MetadataGroup } from '../services/metadata/machine/metadata-group.ts'
import type { Metadata } from '../services/metadata/machine/metadata.ts'
import { metadataService } from '../services/metadata/service.ts'
import { schedulesService } from '../services/schedules/service.ts'
import { transactionsService } from '../services/transactions/service.ts'
import { webhooksService } from '../services/webhooks/service.ts'
import { recoveryService } from './recovery/unsafe-recovery.ts'

/** All services of a broker. Each may use those before it. They start in this order, and stop in reverse. */
export const SERVICES = [
  logService,
  producerExpiryService,
  metadataService,
  accessService,
  groupsService,
  webhooksService,
  transactionsService,
  schedulesService,
  insightService,
  recoveryService,
]

type AnyService = (typeof SERVICES)[number]
type Started = ReturnType<ReturnType<AnyService>>
/** Turns `A | B` into `A & B`. */
type AllOf<Union> = (Union extends unknown ? (one: Union) => void : never) extends (all: infer All) => void
  ? All
  : never

/** Everything that the services need from the broker. */
type Given = AllOf<NonNullable<Parameters<AnyService>[1]>>

/** Everything that the services provide to each other. */
export type Provided = { readonly metadataGroup: MetadataGroup } & AllOf<Started['provides']>

/** The API's interfaces that work before the broker has joined a cluster. Services override some methods of `cluster` when they start. */
type EarlyPorts = Pick<Ports, 'audit' | 'cluster'>

/** Runs the services of one broker, and bundles their ports (DESIGN.md#services). */
export class ServiceSet {
  /** The services' interfaces for the API. Until `start`, accessing any except `audit` and `cluster` throws. */
  readonly ports: Ports
  /** Undefined until `start`. */
  provided: Provided | undefined
  readonly running: RunningService[] = []
  readonly #starts: readonly ((uses: Provided) => RunningService)[]

  /** Lets each service register the state machines of its Paxos groups, which are needed to replay the store at startup. */
  constructor(node: Node<Metadata>, given: Given, early: EarlyPorts, starting: () => SynodError) {
    this.#starts = SERVICES.map((service) => service(node, given))
    const refuse = () => {
      throw starting()
    }
    // Until the services start, their ports are missing from this object, so accessing one reaches the Proxy prototype, which throws.
    // The cast lets the compiler check that the services provide all ports.
    const missing = Object.create(new Proxy({}, { get: refuse })) as AllOf<Started['ports']>
    this.ports = Object.assign(missing, early)
  }

  start(metadataGroup: MetadataGroup): Provided {
    const provided = { metadataGroup } as Provided
    for (const start of this.#starts) {
      const service = start(provided)
      this.running.push(service)
      Object.assign(provided, service.provides)
      for (const [name, port] of Object.entries(service.ports)) {
        if (Object.hasOwn(this.ports, name)) Object.assign(this.ports[name as keyof Ports], port)
        else Object.assign(this.ports, { [name]: port })
      }
    }
    Object.setPrototypeOf(this.ports, Object.prototype)
    return (this.provided = provided)
  }

  ready(): void {
    for (const service of this.running) service.ready?.()
  }

  stop(): void {
    for (const service of this.running.toReversed()) service.stop?.()
  }
}
