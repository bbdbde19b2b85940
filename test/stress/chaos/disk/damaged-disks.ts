import { invariant } from '../../../../src/base/invariant.ts'

/** A disk that has lost or corrupted data. */
export interface Incident {
  readonly broker: number
  /** The store that was on it. */
  readonly storeId: string | undefined
  readonly sinceMs: number
}

/** A damaged disk that is complete again. */
export interface Recovery {
  readonly broker: number
  readonly healedMs: number
  /** An empty store took over the votes of the old one. */
  readonly isReplaced: boolean
}

/** Tracks the damaged disks. It limits them to a minority of a partition's replicas, as the guarantees require. */
export class DamagedDisks {
  readonly #recoveries: Recovery[] = []
  readonly #incidentsMax: number
  readonly #incidents = new Map<number, Incident>()
  readonly #everDamaged = new Set<number>()

  constructor(replicas: number) {
    this.#incidentsMax = Math.floor((replicas - 1) / 2)
    invariant(this.#incidentsMax > 0, `With ${replicas} replicas, no disk may be damaged.`)
  }

  /** Returns the wanted broker if its disk may be damaged now, and otherwise one that is already damaged. */
  victim(wanted: number): number {
    const [already] = this.#incidents.keys()
    if (this.#incidents.has(wanted) || this.#incidents.size < this.#incidentsMax || already === undefined)
      return wanted
    return already
  }

  /** `storeId` identifies the store before the damage. */
  markDamaged(broker: number, storeId: string | undefined): void {
    invariant(this.victim(broker) === broker, `Broker ${broker} would be one damaged too many.`)
    this.#everDamaged.add(broker)
    const before = this.#incidents.get(broker)
    const sinceMs = before?.sinceMs ?? performance.now()
    this.#incidents.set(broker, { broker, storeId: before === undefined ? storeId : before.storeId, sinceMs })
  }

  /** `storeId` identifies the current store. Returns undefined if the disk has been damaged again. */
  markRecovered(incident: Incident, storeId: string): Recovery | undefined {
    if (this.#incidents.get(incident.broker) !== incident) return undefined
    this.#incidents.delete(incident.broker)
    const healedMs = performance.now() - incident.sinceMs
    const recovery = { broker: incident.broker, healedMs, isReplaced: storeId !== incident.storeId }
    this.#recoveries.push(recovery)
    return recovery
  }

  get recoveries(): readonly Recovery[] {
    return this.#recoveries
  }

  get incidents(): readonly Incident[] {
    return [...this.#incidents.values()]
  }

  /** These brokers may exit long after they recovered, because damage can be detected late. */
  get everDamaged(): readonly number[] {
    return [...this.#everDamaged]
  }
}
