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

/** Error: 'upgrade-unfinished' for the status from a coordinator of feature level 2, which lacks much of it. */
export function requireVerdict<Status extends object>(status: Status): Status {
  if ('verdict' in status) return status
  throw new SynodError('upgrade-unfinished', 'The coordinator of a group still runs an older version.', {
    hint: 'Ask a broker of that version, or upgrade the remaining brokers.',
  })
}
