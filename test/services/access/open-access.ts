import { Authenticator } from '../../../src/services/access/authenticator.ts'
import type { Jwts } from '../../../src/services/access/issuers.ts'
import type { Access } from '../../../src/services/access/port.ts'
import { CLUSTER_SECRET, type Author } from '../../../src/services/access/principal.ts'
import { AccessTable } from '../../../src/services/metadata/machine/tables/access-table.ts'

/** An author that may change everything, with or without keys in the cluster. */
export const BY_OPERATOR: Author = { principal: CLUSTER_SECRET }

/** Access control of a cluster without keys, for gateways over fakes. Tests of keys use real brokers. */
export function openAccess(): Access {
  const table = new AccessTable()
  const authenticator = new Authenticator({
    credentials: () => table,
    openTo: () => 'all',
    clusterSecrets: () => [],
    wallMs: Date.now,
    // An open cluster verifies no JWTs.
    jwts: {} as Jwts,
  })
  const implemented: Partial<Access> = {
    identify: (caller) => authenticator.identify(caller),
    resolve: (identity) => authenticator.resolve(identity),
    issuers: () => table.issuers(),
    onChange: () => () => {},
  }
  return implemented as Access
}
