import { SynodError } from '../base/errors.ts'
import type { BrokerId } from '../base/ids.ts'
import { majority } from '../base/majority.ts'

/** The error for a call that reached a broker which does not lead. The router retries at `leader`, if that is given. */
export function notLeader(leader: BrokerId | undefined): SynodError {
  return new SynodError('no-leader', 'This broker does not lead the partition.', {
    facts: leader === undefined ? {} : { leader },
    retryAfterMs: 500,
  })
}

/** No leader was found in time, while `alive` of the group's `replicas` could be reached. */
export function leaderless(alive: number, replicas: number): SynodError {
  const needed = majority(replicas)
  if (alive < needed) {
    return new SynodError(
      'no-quorum',
      `Only ${alive} of ${replicas} replicas can be reached; ${needed} are needed.`,
      {
        hint: 'Bring the missing brokers back. This attempt has stored nothing.',
        retryAfterMs: 2_000,
      },
    )
  }
  return new SynodError('no-leader', 'The replicas have not agreed on a leader yet.', {
    hint: 'Try again in a moment. This attempt has stored nothing.',
    retryAfterMs: 1_000,
  })
}

/** The error for a partition whose replicas have stopped. `name` looks like 'orders/3'. */
export function partitionStopped(name: string): SynodError {
  return new SynodError(
    'partition-stopped',
    `Partition ${name} has stopped, because the brokers cannot apply an entry of its log.`,
  )
}

export function replyLost(cause: Error): SynodError {
  if (cause instanceof SynodError) return cause
  return new SynodError(
    'outcome-unknown',
    'The connection to the leader was lost, so the request may or may not have succeeded.',
    {
      hint: 'If it had an Idempotency-Key, send it again with that key. Without one, a retry may take effect twice.',
      cause,
    },
  )
}

export function topicDeleted(name: string): SynodError {
  return new SynodError('topic-deleted', `Topic '${name}' was deleted.`, {
    hint: 'Create it again if it is still needed.',
  })
}

/** `what` is the start of a sentence, such as 'The offset cannot be found'. */
export function replicaDamaged(what: string, cause: unknown): SynodError {
  return new SynodError('replica-damaged', `${what} on this broker: its disk is damaged.`, {
    hint: 'Retry in a moment, or ask another broker. The broker repairs the damage when it reaches another replica. If there is none, see `synod salvage --help`.',
    retryAfterMs: 1_000,
    cause,
  })
}

export function offsetTrimmed(from: number, logStart: number): SynodError {
  return new SynodError(
    'offset-trimmed',
    `Offset ${from} is no longer held; the log starts at ${logStart}.`,
    {
      hint: `Read from ${logStart}, or from=earliest.`,
      facts: { logStart },
    },
  )
}

export function outOfRange(from: number, highWatermark: number): SynodError {
  return new SynodError('offset-out-of-range', `Offset ${from} is beyond the end ${highWatermark}.`, {
    hint: `Use an offset up to ${highWatermark}, or start at latest.`,
    facts: { highWatermark },
  })
}
