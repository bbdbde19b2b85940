import { SynodError } from '../../../base/errors.ts'

/** `wasReached`: the caller knew the group, so it must not create the group again. */
export function groupNotFound(
  { topic, name }: { topic: string; name: string },
  wasReached: boolean,
): SynodError {
  if (!wasReached) return new SynodError('group-not-found', `Topic '${topic}' has no group '${name}'.`)
  const detail = `Group '${name}' of topic '${topic}' was deleted.`
  return new SynodError('group-not-found', detail, { facts: { deleted: true } })
}

export function overloaded(detail: string): SynodError {
  return new SynodError('overloaded', detail, { retryAfterMs: 1_000 })
}
