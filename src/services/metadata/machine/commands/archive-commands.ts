import { z } from 'zod'
import { doneWith } from '../outcomes.ts'
import type { Tables } from '../tables/tables.ts'
import { defineCommand, FIELD } from './definition.ts'
import type { ClaimState } from '../../../log/port/archive.ts'

/** An upload can arrive late, so the metadata still recognizes this many claims as its own. */
const CLAIMS_KEPT = 32
export const NO_CLAIMS: ClaimState = { ids: [], generation: 0, resumedAt: 0, hasRival: false }

const renewArchiveClaim = defineCommand({
  kind: 'renewArchiveClaim',
  fields: { generation: FIELD.whole, id: FIELD.requestId, hasRival: z.boolean() },
  apply({ generation, id, hasRival }, tables) {
    // A rival that still runs writes its dismissed claim again, which must then count.
    const { dismissed: _dismissed, ...claims } = tables.cluster.claims ?? NO_CLAIMS
    // A controller with stale metadata takes newer claims for those of a rival.
    if (generation !== claims.generation) return doneWith({})
    const renewed = { ids: [...claims.ids, id].slice(-CLAIMS_KEPT), generation: generation + 1 }
    tables.cluster = {
      ...tables.cluster,
      claims: { ...claims, ...renewed, hasRival: claims.hasRival || hasRival },
      ...(hasRival && { areDeletionsPaused: true }),
    }
    return doneWith({})
  },
})

/** The files of a deleted topic are gone, and no upload can still create one. */
const forgetArchive = defineCommand({
  kind: 'forgetArchive',
  fields: { topicId: FIELD.topicId },
  apply({ topicId }, { deletedArchives }) {
    deletedArchives.delete(topicId)
    return doneWith({})
  },
})

const setDeletionsPaused = defineCommand({
  kind: 'setDeletionsPaused',
  effect: 'idempotent',
  needs: 'admin',
  fields: { arePaused: z.boolean(), dismissed: z.array(z.string()).optional() },
  apply({ arePaused, dismissed }, tables) {
    const { claims = dismissed && NO_CLAIMS, areDeletionsPaused } = tables.cluster
    tables.cluster = { ...tables.cluster, areDeletionsPaused: arePaused }
    if (arePaused || areDeletionsPaused !== true || claims === undefined) return doneWith({})
    const generation = claims.generation + 1
    tables.cluster = {
      ...tables.cluster,
      claims: {
        ...claims,
        generation,
        resumedAt: generation,
        hasRival: false,
        ...(dismissed && { dismissed }),
      },
    }
    return doneWith({})
  },
})

export const ARCHIVE_COMMANDS = [renewArchiveClaim, forgetArchive, setDeletionsPaused]

/** Whether any topic, even a deleted one, may have files in the archive. */
export function usesArchive({ topics, deletedArchives }: Tables): boolean {
  return topics.archivedCount + deletedArchives.size > 0
}

/**
 * Stops all deletions in the archive, because this cluster's history may have forked from that of another one, which still runs and needs
 * the same files. Only an operator can know.
 */
export function pauseDeletions(tables: Tables): void {
  if (usesArchive(tables)) tables.cluster = { ...tables.cluster, areDeletionsPaused: true }
}
