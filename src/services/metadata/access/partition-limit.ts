import type { Author } from '../../access/principal.ts'
import type { Problem } from '../machine/outcomes.ts'
import type { Tables } from '../machine/tables/tables.ts'
import type { TopicEntry } from '../machine/tables/topic-table.ts'

/** The limit `partitions`. It is checked on apply, so that requests at several brokers cannot exceed it together. */
export function partitionLimitProblem(
  by: Author | undefined,
  added: number,
  { access, topics }: Tables,
): Problem | undefined {
  if (by === undefined) return undefined
  const limit = by.keyId === undefined ? by.partitionsMax : access.key(by.keyId)?.limits.partitions
  const created = topics.partitionsCreatedBy(by.principal)
  if (limit === undefined || created + added <= limit) return undefined
  return {
    code: 'too-many-partitions',
    detail: `The request needs ${added} new partition${added === 1 ? '' : 's'}, but the caller already has ${created} of at most ${limit}.`,
  }
}

/**
 * Charges new partitions to the author, even in another principal's topic. Otherwise a principal could escape
 * its limit there, or use up that of another. Only keys and issuers can have a limit, so other authors are not recorded.
 */
export function withCreator(entry: TopicEntry, by: Author | undefined, added: number): TopicEntry {
  if (by === undefined || !by.principal.includes(':') || added === 0) return entry
  const { creators = {} } = entry
  return { ...entry, creators: { ...creators, [by.principal]: (creators[by.principal] ?? 0) + added } }
}
