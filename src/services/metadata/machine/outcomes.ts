import type { Issuer } from '../../access/issuers.ts'
import type { Key } from '../../access/keys.ts'
import type { LevelRange } from '../../../base/feature-level.ts'
import type { GroupId, TopicId } from '../../../base/ids.ts'
import type { Operation } from '../port/operation.ts'
import type { Difference } from '../../../base/settings.ts'
import type { Member, PartitionPlacement, Topic } from '../../../base/topic.ts'
import type { ErrorCode } from '../../../base/errors.ts'

/** Why a command was rejected. */
export interface Problem {
  readonly code: ErrorCode
  readonly detail: string
  readonly hint?: string
}

/**
 * The result of a command. A duplicate returns 'created' or 'altered' again, without events. 'control' means that the
 * entry holds no command.
 */
export type MetadataOutcome =
  | { readonly kind: 'control' }
  | ({ readonly kind: 'refused' } & Problem)
  | { readonly kind: 'formed'; readonly clusterId: string }
  | { readonly kind: 'already-formed'; readonly clusterId: string }
  | { readonly kind: 'registered'; readonly broker: Member }
  | { readonly kind: 'store-differs'; readonly registered: Member }
  /** A removed broker may return only with a new store. */
  | { readonly kind: 'removed'; readonly registered: Member }
  | { readonly kind: 'level-unsupported'; readonly level: number; readonly supported: LevelRange }
  | { readonly kind: 'created'; readonly topic: Topic }
  | { readonly kind: 'exists-same'; readonly topic: Topic }
  | { readonly kind: 'exists-different'; readonly topic: Topic; readonly differences: readonly Difference[] }
  | { readonly kind: 'altered'; readonly topic: Topic }
  | { readonly kind: 'unchanged'; readonly topic: Topic }
  /** A duplicate create or alter whose topic has since been changed or deleted. It has no effect. */
  | { readonly kind: 'repeated'; readonly topicId: TopicId; readonly created: boolean }
  /** The partition count changed after the new partitions were placed. */
  | { readonly kind: 'partitions-differ'; readonly topic: Topic }
  | { readonly kind: 'deleted'; readonly topic: Topic }
  | { readonly kind: 'not-found'; readonly name: string }
  | { readonly kind: 'etag-mismatch'; readonly topic: Topic }
  /** The operation after the command. */
  | { readonly kind: 'operation'; readonly operation: Operation }
  /** The key after the command, or its last state if it was revoked. */
  | { readonly kind: 'key'; readonly key: Key }
  /** The issuer after the command, or its last state if it was deleted. */
  | { readonly kind: 'issuer'; readonly issuer: Issuer; readonly isNew: boolean }
  | { readonly kind: 'carried-out' }
  /** The command's precondition no longer holds. Nothing changed. */
  | { readonly kind: 'outdated' }

/** A change that each broker must act on. `topic` is the state after the command, or the last state if deleted. */
export type MetadataEvent =
  | { readonly kind: 'cluster-formed'; readonly clusterId: string }
  | { readonly kind: 'access-changed' }
  | { readonly kind: 'broker-changed'; readonly broker: Member }
  /** An unsafe recovery or the replacement of a store has finished. */
  | { readonly kind: 'store-recovered'; readonly operation: Operation }
  | { readonly kind: 'broker-removed'; readonly broker: Member }
  | {
      readonly kind: 'partitions-created'
      readonly topic: Topic
      readonly placements: readonly PartitionPlacement[]
    }
  /** Replicas became learners or voters, or are no longer needed. */
  | { readonly kind: 'placement-changed'; readonly topic: Topic; readonly placement: PartitionPlacement }
  | { readonly kind: 'topic-altered'; readonly topic: Topic }
  | { readonly kind: 'topic-deleted'; readonly topic: Topic; readonly groups: readonly GroupId[] }

export interface MetadataApplied {
  readonly outcome: MetadataOutcome
  readonly events: readonly MetadataEvent[]
}

export function withoutEvents(outcome: MetadataOutcome): MetadataApplied {
  return { outcome, events: [] }
}

export function refused(problem: Problem): MetadataApplied {
  return withoutEvents({ kind: 'refused', ...problem })
}

export const OUTDATED = withoutEvents({ kind: 'outdated' })
