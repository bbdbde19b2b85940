import { invalidParameter, SynodError } from '../../../base/errors.ts'
import type { BrokerId } from '../../../base/ids.ts'
import type { AppendReceipt } from '../port/log.ts'
import { participationError } from '../port/participation.ts'
import type { AppliedBatch } from '../records/record-machine.ts'

/** Converts the state machine's result to a receipt, or throws the corresponding error. */
export function outcomeOf(result: AppliedBatch, leader: BrokerId): AppendReceipt {
  switch (result.kind) {
    case 'appended': {
      const { baseOffset, recordCount, appendedAtMs, slot } = result
      return { baseOffset, recordCount, appendedAtMs, duplicate: false, slot, leader }
    }
    case 'duplicate': {
      const { baseOffset, recordCount, appendedAtMs } = result
      return { baseOffset, recordCount, appendedAtMs, duplicate: true, leader }
    }
    case 'fenced':
      throw new SynodError(
        'producer-fenced',
        `A producer with epoch ${result.currentEpoch} has taken over.`,
        {
          hint: 'Stop this producer, or restart it with a higher Producer-Epoch.',
          facts: { currentEpoch: result.currentEpoch },
        },
      )
    case 'out-of-order':
      throw new SynodError(
        'sequence-gap',
        `The next Producer-Seq of this producer in this partition is ${result.expectedSeq}.`,
        {
          hint: `Send the missing records first, from Producer-Seq ${result.expectedSeq}.`,
          facts: { expectedSeq: result.expectedSeq },
        },
      )
    case 'unknown-producer':
      throw new SynodError('sequence-gap', 'This partition has no records of this producer.', {
        hint: 'Send its oldest unacknowledged batch again.',
        facts: { isUnknown: true },
      })
    case 'sequence-passed':
      throw new SynodError(
        'sequence-gap',
        `This producer has already sent other records with Producer-Seq ${result.lastSeq} in this epoch.`,
        {
          hint: 'Send all outputs of one input record in one request, and wait for its response before you send the next.',
          facts: { expectedSeq: result.lastSeq + 1 },
        },
      )
    case 'gaps-differ':
      throw invalidParameter(
        `This Producer-Id was first used ${result.hadGaps ? 'with' : 'without'} Producer-Gaps, and cannot change that.`,
        'Use another Producer-Id.',
      )
    case 'key-reused':
      throw new SynodError(
        'idempotency-key-reused',
        'This Idempotency-Key was already used for a different request.',
        { hint: 'Use a new key for each new request. Reuse a key only to retry the same request.' },
      )
    case 'offset-mismatch':
      throw new SynodError('offset-mismatch', `The next offset is ${result.highWatermark}.`, {
        hint: `Read up to ${result.highWatermark}, then send again with Expected-Offset: ${result.highWatermark}.`,
        facts: { highWatermark: result.highWatermark },
      })
    case 'sealed':
      throw topicClosed()
    case 'transaction-ended':
    case 'too-many-transactions':
      throw participationError(result.kind)
    case 'marked':
    case 'restored':
    case 'control':
      throw new SynodError('internal', 'The batch could not be read back.')
  }
}

function topicClosed(): SynodError {
  const hint = 'Open it with PATCH /v1/topics/{topic} {"config":{"closed":false}}.'
  return new SynodError('topic-closed', 'The topic is closed and accepts no records.', { hint })
}
