// An offset alone does not name a record, because a recovery or a restore gives the offsets of lost records to new ones. Each of them
// therefore opens a term. src/services/metadata/DESIGN.md explains the rules.

/**
 * A period of a topic's history. Within one term, an offset of a partition only ever has one record. This is
 * not Raft's term, which Paxos calls a ballot: an election opens no term.
 */
export interface TopicTerm {
  /** Random. A topic's own first term has the topic's id. */
  readonly id: string
  /**
   * By partition, the first offset that the term covers. Null for a partition that lost nothing, and so stays in its earlier term.
   * A partition that is not listed was added later, and begins at 0.
   */
  readonly starts: readonly (number | null)[]
}

/** The fields of a `Topic` that tell which term each offset belongs to: its id and its list of terms. */
export interface History {
  readonly id: string
  /** Oldest first. Absent while the topic is in its first term. */
  readonly terms?: readonly TopicTerm[] | undefined
}

export const TERM_ID = /^[0-9a-f]{16}$/
/** Beyond this number a topic forgets its oldest term, whose records then count as those of the next one. */
export const TERMS_MAX = 16

export function allTerms({ id, terms }: History): readonly TopicTerm[] {
  return terms ?? [{ id, starts: [] }]
}

/** The id of the term in which the topic is now. */
export function latestTerm({ id, terms }: History): string {
  return terms?.at(-1)!.id ?? id
}

/** The id of the term that wrote this offset. */
export function termAt({ id, terms }: History, partition: number, offset: number): string {
  return terms === undefined ? id : terms[indexAt(terms, partition, offset)]!.id
}

/** Like `termAt`, but undefined for the topic's own first term, because records sent to workers omit the term's id in that case. */
export function otherTermAt(history: History, partition: number, offset: number): string | undefined {
  const term = termAt(history, partition, offset)
  return term === history.id ? undefined : term
}

/** The id of the newest term that wrote any record before a reader's `positions`, which map each partition to its next offset. */
export function termBefore({ id, terms }: History, positions: ReadonlyMap<number, number>): string {
  if (terms === undefined) return id
  let index = 0
  for (const [partition, next] of positions) index = Math.max(index, indexAt(terms, partition, next - 1))
  return terms[index]!.id
}

/** Below this offset, the partition still has the records that it had in `term`. Undefined if the topic has no such term. */
export function survivingEnd(history: History, term: string, partition: number): number | undefined {
  const terms = allTerms(history)
  const index = terms.findIndex(({ id }) => id === term)
  if (index === -1) return undefined
  return Math.min(...terms.slice(index + 1).map((later) => startOf(later, partition)))
}

/** Whether the partition may have lost records between these two states of its topic. */
export function hasNewTerm(before: History, after: History, partition: number): boolean {
  return survivingEnd(after, latestTerm(before), partition) !== Infinity
}

/** Keeps the newest `TERMS_MAX` terms. The oldest of them then covers all offsets that no later term covers. */
export function boundedTerms(terms: readonly TopicTerm[]): TopicTerm[] {
  const [first, ...later] = terms.slice(-TERMS_MAX)
  return [{ id: first!.id, starts: [] }, ...later]
}

function indexAt(terms: readonly TopicTerm[], partition: number, offset: number): number {
  let index = terms.length - 1
  while (index > 0 && startOf(terms[index]!, partition) > offset) index--
  return index
}

function startOf({ starts }: TopicTerm, partition: number): number {
  return partition < starts.length ? (starts[partition] ?? Infinity) : 0
}
