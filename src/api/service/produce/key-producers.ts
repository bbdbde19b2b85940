import { hash } from 'node:crypto'

import type { Topic } from '../../../base/topic.ts'
import { may } from '../../../services/access/grants.ts'
import { patternOfKey } from '../../../services/access/key-patterns.ts'
import type { Principal } from '../../../services/access/principal.ts'
import { authorize, Refusal } from '../../../services/access/requirements.ts'
import type { Idempotency, RecordDraft } from '../../../services/log/port/record.ts'
import type { Caller } from '../caller.ts'

// The rules for a caller that may produce only some keys of a topic, such as the browser of one customer.

/** Whether the caller may produce only some keys. It must already have passed the rule 'produce-keys'. */
export function isKeyProducer({ principal }: Caller, topic: Topic): boolean {
  return !may(principal.grants, 'produce', topic.name)
}

/** Throws 'forbidden' or 'unauthenticated' unless every record has a key that the caller may produce. */
export function authorizeKeys(caller: Caller, topic: Topic, drafts: readonly RecordDraft[]): void {
  const keys = new Set(drafts.map(({ key }) => key))
  if (keys.has(undefined))
    throw wholeTopicNeeded(
      caller,
      topic,
      'A grant for keys allows no record without a key. Give each record one.',
    )
  const patterns = Array.from(keys, (key) => patternOfKey(key!))
  authorize(caller.principal, 'produce-keys', { topic: topic.name, keys: patterns })
}

/**
 * Moves the idempotency key or producer id of a caller that is restricted to some record keys into its own namespace. Otherwise it could
 * fence another producer, or make its next record count as a duplicate. Errors: 'forbidden', 'unauthenticated'.
 */
export function keyProducerOptions<
  Options extends {
    readonly idempotency: Idempotency | undefined
    readonly expectedOffset: number | undefined
  },
>(caller: Caller, topic: Topic, options: Options): Options {
  const { idempotency, expectedOffset } = options
  if (expectedOffset !== undefined)
    throw wholeTopicNeeded(
      caller,
      topic,
      'Expected-Offset is a condition on the records of all keys. Leave it out.',
    )
  if (idempotency === undefined) return options
  // Derives a per-caller idempotency key or producer id. It contains a space, which clients may not use, so none can forge it.
  const own = (name: string) =>
    `caller ${hash('sha256', JSON.stringify([...idempotencyScope(caller.principal), name]), 'base64url')}`
  return {
    ...options,
    idempotency:
      idempotency.kind === 'key'
        ? { ...idempotency, key: own(idempotency.key) }
        : { ...idempotency, id: own(idempotency.id) },
  }
}

export function wholeTopicNeeded({ principal }: Caller, topic: Topic, hint: string): Refusal {
  return new Refusal(principal, [`produce:${topic.name}`], hint)
}

/**
 * The values that identify a caller's namespace for idempotency keys. All tokens issued by one API key have that key's id, so they are
 * distinguished by their subject and produce grants, which stay the same when a token is renewed.
 */
export function idempotencyScope({ id, identity }: Principal): unknown[] {
  if (identity.kind !== 'token') return [id]
  return [id, identity.subject, identity.grants?.filter((grant) => grant.startsWith('produce:')).toSorted()]
}
