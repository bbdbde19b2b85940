/** The secrets that the brokers of a cluster share. There are several only during a rotation. */
export interface ClusterSecrets {
  /**
   * The first secret signs, and all are accepted. Empty if the cluster has none. Returns the same array until the
   * secrets change, so callers can cache what they derive from it.
   */
  all(): readonly Buffer[]
}

export function fixedSecrets(...secrets: readonly Buffer[]): ClusterSecrets {
  return { all: () => secrets }
}
