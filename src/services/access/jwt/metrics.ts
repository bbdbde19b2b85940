import type { Access } from '../port.ts'
import type { Metrics, Sample } from '../../../base/observability/metrics.ts'

/** `access` returns undefined until the broker has joined its cluster. */
export function describeIssuerMetrics(
  metrics: Metrics,
  access: () => Pick<Access, 'issuers' | 'keyStatus'> | undefined,
  wallMs: () => number,
): void {
  const samples = () =>
    (access()?.issuers() ?? []).flatMap((issuer): Sample[] => {
      if (issuer.kind !== 'jwt' || issuer.jwks !== undefined) return []
      const fetchedAtMs = access()?.keyStatus(issuer.name)?.fetchedAtMs ?? 0
      return [[[issuer.name], Math.max(0, wallMs() - fetchedAtMs) / 1000]]
    })
  metrics.labelled(
    'issuer_keys_age_seconds',
    'Time since this broker fetched the keys of an issuer, or since 1970 if it never has. Normally below 600.',
    ['issuer'],
    () => Promise.resolve(samples()),
  )
}
