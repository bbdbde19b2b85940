// Checks cursors against their topic's terms. A recovery or restore can lose records and reuse their offsets, which readers must notice.
import { SynodError } from '../../../base/errors.ts'
import { latestTerm, survivingEnd, termBefore, type History } from '../../../base/terms.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Caller, Need } from '../caller.ts'
import { encodeCursor, type Cursor } from './cursor.ts'

type Position = Omit<Cursor, 'term'>

/** Encodes a cursor with the oldest term that covers the records before it, so it also works in a restored copy that lacks later terms. */
export function cursorAt(topic: History, position: Position): string {
  return encodeCursor({ term: termBefore(topic, position.positions), ...position })
}

/** The topic with the terms that this broker knows now. */
export function withLatestTerms({ ports }: Pick<Caller, 'ports'>, topic: Topic): Topic {
  const known = ports.topics.known(topic.name)
  return known?.id === topic.id ? known : topic
}

/**
 * Call it after every read, before its records are returned: the caller may have lost its right meanwhile, or the topic may have
 * begun a new term, so that the records could be from either. The error for a new term is 'replica-behind'.
 */
export function confirmRead(caller: Caller, need: Need, topic: Topic): void {
  caller.authorizeAgain(need)
  if (latestTerm(withLatestTerms(caller, topic)) === latestTerm(topic)) return
  throw new SynodError('replica-behind', `Topic '${topic.name}' began a new term during the request.`, {
    hint: 'Send the same request again.',
    retryAfterMs: 100,
  })
}

/**
 * Checks that no recovery or restore has lost records before the cursor. Errors: 'history-lost' (with a cursor to continue from),
 * 'topic-deleted' for a cursor of another topic, and 'replica-behind' if a running restore may not have reached the cursor's term yet.
 */
export function requireHistory(topic: Pick<Topic, 'id' | 'terms' | 'name' | 'config'>, cursor: Cursor): void {
  if (survivingEnd(topic, cursor.term, 0) !== undefined) {
    const error = lostHistory(topic, cursor)
    if (error !== undefined) throw error
  } else if (topic.config.origin !== null)
    throw new SynodError('replica-behind', `Topic '${topic.name}' is still being restored.`, {
      hint: 'Send the cursor again when the restore has ended.',
      retryAfterMs: 1_000,
    })
  else
    throw new SynodError(
      'topic-deleted',
      `The cursor does not belong to the current topic '${topic.name}'.`,
      {
        hint: 'It is from another topic, from a deleted one, or from a history that this one never had. Read this one with from=earliest.',
      },
    )
}

/** Returns a 'history-lost' error if a recovery or restore has lost any record before the cursor, or before `ends` if given. */
export function lostHistory(
  topic: Pick<Topic, 'id' | 'terms' | 'name'>,
  { term, ...position }: Cursor,
  ends = position.positions,
): SynodError | undefined {
  const endOf = (partition: number) => survivingEnd(topic, term, partition) ?? 0
  const [lost] = [...ends].find(([partition, end]) => end > endOf(partition)) ?? []
  if (lost === undefined) return undefined
  const positions = new Map([...position.positions].map(([at, next]) => [at, Math.min(next, endOf(at))]))
  return new SynodError(
    'history-lost',
    `Partition ${lost} of '${topic.name}' has lost its records from offset ${endOf(lost)} on, in a recovery or a restore. This read had gone beyond that offset.`,
    { facts: { cursor: cursorAt(topic, { ...position, positions }) } },
  )
}
