/** An entry of GET /v1/cluster/health. A part is missing if the broker did not send it. */
export interface BrokerHealth {
  readonly id: string
  readonly report?: Report | undefined
  readonly failedProbes?: readonly { readonly peer: string; readonly outcome: string }[] | undefined
}

export interface Report {
  readonly ready: boolean
  readonly reason?: string
  readonly controller?: string | undefined
  readonly unheard: readonly string[]
  readonly conditions: readonly { readonly name: string; readonly message: string }[]
  readonly fingerprints: readonly string[]
  readonly encryption?: string
  readonly certificates: readonly { readonly listener: string; readonly expiresInSeconds: number }[]
}

/** A broker as the asked broker lists it, with its own view, and its response at its public URL. */
export interface BrokerView extends BrokerHealth {
  readonly url: string
  readonly state: string
  readonly reason?: string
  /** The new store, while it is replacing a lost one. */
  readonly pendingStore?: string
  readonly version?: string
  readonly disk?: string
  readonly own: Readiness
}

/** A broker's response to /readyz. */
export interface Readiness {
  /** The id of the broker that responded, if one did. */
  readonly broker: string | undefined
  readonly isReady: boolean
  readonly reason: string | undefined
  /** The broker's clock minus the local clock, accurate to about a second. Undefined without a `Date` header. */
  readonly clockAheadMs: number | undefined
  /** Set if the port is open, but the TLS handshake failed. */
  readonly tlsFailure?: { readonly message: string } | undefined
}

export interface ClusterView {
  readonly id: string
  /** The broker whose list this is. */
  readonly asked: string
  readonly brokers: readonly BrokerView[]
}
