// Reads and changes whether a cluster is a standby, or is closed for a switch.
import type { ClusterRole, StandbyState } from '../../services/metadata/port/role.ts'
import { dataOf, given, type ClusterClient } from '../client/cluster-client.ts'
import { isProblemWith } from '../client/errors.ts'

export function readRole({ api }: ClusterClient): Promise<ClusterRole> {
  return dataOf(api.GET('/v1/copy/role'))
}

/** Replaces the role atomically. `change` may run again, and may then see its own result. */
export async function replaceRole<Role extends ClusterRole>(
  cluster: ClusterClient,
  change: (role: ClusterRole) => Role | Promise<Role>,
): Promise<Role> {
  for (;;) {
    const before = await readRole(cluster)
    const role = await change(before)
    const { standby, closedTopics } = role
    const body = given({
      revision: before.revision,
      standby: standby && given<StandbyState>(standby),
      closedTopics: closedTopics && [...closedTopics],
    })
    try {
      await cluster.api.PUT('/v1/copy/role', { body })
      return role
    } catch (error) {
      if (!isProblemWith(error, 'etag-mismatch')) throw error
    }
  }
}
