import type { Owner } from '../../src/services/access/owner.ts'
import { CLUSTER_SECRET, type Author } from '../../src/services/access/principal.ts'

/** An author that may change everything, with or without keys in the cluster. */
export const BY_OPERATOR: Author = { principal: CLUSTER_SECRET }

/** The holder of the cluster secret, who cannot lose any right. */
export const CLUSTER_OWNER: Owner = { id: CLUSTER_SECRET, group: CLUSTER_SECRET }
