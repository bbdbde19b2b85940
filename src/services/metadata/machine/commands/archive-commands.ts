import { z } from 'zod'
import { doneWith } from '../outcomes.ts'
import type { Tables } from '../tables/tables.ts'
import { defineCommand, FIELD } from './definition.ts'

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
  fields: { arePaused: z.boolean() },
  apply({ arePaused }, tables) {
    tables.cluster = { ...tables.cluster, areDeletionsPaused: arePaused }
    return doneWith({})
  },
})

export const ARCHIVE_COMMANDS = [forgetArchive, setDeletionsPaused]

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
