import { Authenticator } from '../../src/access/authenticator.ts'
import type { Access } from '../../src/access/port.ts'
import { ANONYMOUS, type Author } from '../../src/access/principal.ts'
import { AccessTable } from '../../src/controller/access/access-table.ts'

/** The author of a client's change in a cluster without keys. */
export const BY_ANONYMOUS: Author = { principal: ANONYMOUS }

/** Access control of a cluster without keys, for gateways over fakes. Tests of keys use real brokers. */
export function openAccess(): Access {
  const table = new AccessTable()
  const authenticator = new Authenticator({
    credentials: () => table,
    openTo: () => 'all',
    clusterSecrets: () => [],
    wallMs: Date.now,
  })
  const implemented: Partial<Access> = {
    identify: (caller) => authenticator.identify(caller),
    resolve: (identity) => authenticator.resolve(identity),
    onChange: () => () => {},
  }
  return implemented as Access
}
