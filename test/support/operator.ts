import { CLUSTER_SECRET, type Author } from '../../src/services/access/principal.ts'

/** An author that may change everything, with or without keys in the cluster. */
export const BY_OPERATOR: Author = { principal: CLUSTER_SECRET }
