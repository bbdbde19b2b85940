import { hash } from 'node:crypto'
import { z } from 'zod'
import { topicId as asTopicId, type TopicId } from '../../../../base/ids.ts'
import { boundedTerms, TERM_ID, TERMS_MAX, allTerms, type TopicTerm } from '../../../../base/terms.ts'
import { PARTITIONS_PER_TOPIC_MAX, type Topic } from '../../../../base/topic.ts'
import { doneWith, rejectWith, termEvents, type MetadataApplied } from '../outcomes.ts'
import type { Tables } from '../tables/tables.ts'
import { pauseDeletions } from './archive-commands.ts'
import { defineCommand, FIELD } from './definition.ts'
import { topicGone } from './topic-checks.ts'

/** An id for a topic or a term. It is as random as `seed`. */
export function historyId(seed: string): TopicId {
  return asTopicId(hash('sha256', seed).slice(0, 16))
}

const about = { name: z.string().max(249), topicId: FIELD.topicId }
const starts = z.array(FIELD.whole.nullable()).max(PARTITIONS_PER_TOPIC_MAX).readonly()
const term = z.strictObject({ id: z.string().regex(TERM_ID), starts })

/** Opens a new term. From its start offsets on, an offset may hold a different record than before. */
const openTerm = defineCommand({
  kind: 'openTerm',
  effect: 'idempotent',
  needs: 'manage',
  fields: { ...about, term },
  apply({ name, topicId, term: opened, by }, tables) {
    const topic = tables.topics.get(name)?.topic
    if (topic?.id !== topicId) return rejectWith(topicGone(name))
    const terms = allTerms(topic)
    if (terms.some(({ id }) => id === opened.id)) return doneWith({ topicId: topic.id })
    // A broker opens a term by itself only after a recovery, or on copied data folders.
    if (by === undefined) pauseDeletions(tables)
    // A partition that was added after the start offsets were read has lost no records, so it gets no start offset (null).
    const starts = topic.partitions.map(({ partition }) => opened.starts[partition] ?? null)
    return withTerms(topic, [...terms, { id: opened.id, starts }], tables)
  },
})

/** Gives a restored topic the terms of its backup, so that cursors and record ids below the offsets `ends` stay valid. */
const inheritTerms = defineCommand({
  kind: 'inheritTerms',
  effect: 'idempotent',
  needs: 'manage',
  fields: { ...about, inherited: z.array(term).min(1).max(TERMS_MAX).readonly(), ends: starts },
  apply({ name, topicId, inherited, ends }, tables) {
    const topic = tables.topics.get(name)?.topic
    if (topic?.id !== topicId) return rejectWith(topicGone(name))
    const [first, ...later] = allTerms(topic)
    // Do nothing if an earlier attempt has already inherited the terms. The topic may have new records by now.
    if (first!.id !== topic.id) return doneWith({ topicId: topic.id })
    if (topic.config.origin === null) {
      const detail = `Topic '${name}' is not being restored, so its records keep their names.`
      return rejectWith({ code: 'topic-not-restoring', detail })
    }
    const own = { id: topic.id, starts: topic.partitions.map(({ partition }) => ends[partition] ?? 0) }
    const terms = [...inherited, own, ...later]
    if (new Set(terms.map(({ id }) => id)).size === terms.length) return withTerms(topic, terms, tables)
    const hint = 'Send the terms of the saved topic, as its backup has them.'
    return rejectWith({ code: 'invalid-field', detail: 'Two terms have the same id.', hint })
  },
})

export const TERM_COMMANDS = [openTerm, inheritTerms]

function withTerms(
  before: Topic,
  terms: readonly TopicTerm[],
  { topics, namedLeaders }: Tables,
): MetadataApplied {
  // A term follows a loss of history, in which clients may have seen higher epochs.
  namedLeaders.forget(before.partitions)
  const topic = { ...before, terms: boundedTerms(terms) }
  topics.put({ ...topics.get(topic.name)!, topic })
  return doneWith({ topicId: topic.id }, termEvents(before, topic))
}
