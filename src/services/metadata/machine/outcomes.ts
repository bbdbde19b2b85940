import type { Issuer } from '../../access/issuers.ts'
import type { Key } from '../../access/keys.ts'
import type { GroupId, TopicId } from '../../../base/ids.ts'
import type { Operation } from '../port/operation.ts'
import type { Member, PartitionPlacement, Topic } from '../../../base/topic.ts'
import type { ErrorCode, ErrorFacts } from '../../../base/errors.ts'
import { hasNewTerm, latestTerm } from '../../../base/terms.ts'

/** Why a command was rejected. The controller throws it as a `SynodError`. */
export interface CommandProblem {
  readonly code: ErrorCode
  readonly detail: string
  readonly hint?: string
  readonly facts?: ErrorFacts
}

/** The result returned to the sender of a command. It travels between brokers of different versions: never rename a field. */
export interface CommandResult {
  /** The topic, issuer or webhook is new. */
  readonly created?: boolean
  /** Identifies the topic, because another one may have its name by the time the response arrives. */
  readonly topicId?: TopicId
  /** The id of the operation that was started, cancelled or ended. */
  readonly operation?: string
  /** The key after the command, or its last state if it was revoked. */
  readonly key?: Key
  /** The keys that were restored. */
  readonly keyIds?: readonly string[]
  /** The issuer after the command, or its last state if it was deleted. */
  readonly issuer?: Issuer
}

export type MetadataOutcome =
  /** The command succeeded. A retried command gets the result of its first attempt, and causes no events. */
  | { readonly kind: 'done'; readonly result: CommandResult }
  | { readonly kind: 'rejected'; readonly problem: CommandProblem }
  /** The entry holds no command, or the command's precondition no longer holds. */
  | { readonly kind: 'ignored' }

/** A change that each broker must act on. `topic` is the state after the command, or the last state if deleted. */
export type MetadataEvent =
  | { readonly kind: 'cluster-formed'; readonly clusterId: string }
  | { readonly kind: 'access-changed' }
  | { readonly kind: 'webhooks-changed' }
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
  /** A partition has a new, empty group in place of `former`. A 'topic-altered' follows. */
  | { readonly kind: 'partition-reset'; readonly topic: Topic; readonly former: GroupId }
  | { readonly kind: 'topic-altered'; readonly topic: Topic }
  /** Offsets of these partitions may be reused for other records, so any cached end offsets must be discarded. */
  | { readonly kind: 'term-opened'; readonly topic: Topic; readonly groups: readonly GroupId[] }
  | { readonly kind: 'topic-deleted'; readonly topic: Topic; readonly groups: readonly GroupId[] }

export interface MetadataApplied {
  readonly outcome: MetadataOutcome
  readonly events: readonly MetadataEvent[]
}

export function doneWith(result: CommandResult, events: readonly MetadataEvent[] = []): MetadataApplied {
  return { outcome: { kind: 'done', result }, events }
}

export function rejectWith(problem: CommandProblem): MetadataApplied {
  return { outcome: { kind: 'rejected', problem }, events: [] }
}

/** The event for the terms that a topic has gained between these two states, if any. */
export function termEvents(before: Topic, topic: Topic): MetadataEvent[] {
  if (latestTerm(before) === latestTerm(topic) && before.terms?.length === topic.terms?.length) return []
  const cut = topic.partitions.filter(({ partition }) => hasNewTerm(before, topic, partition))
  return [{ kind: 'term-opened', topic, groups: cut.map(({ group }) => group) }]
}

export const IGNORED: MetadataApplied = { outcome: { kind: 'ignored' }, events: [] }
