import { SynodError, type ErrorCode, type ErrorFacts } from '../../base/errors.ts'
import type { RefusalCause } from './machine/commands.ts'
import { TRANSACTION_LIMITS } from './port/transactions.ts'

const REFUSAL_TEXTS: Record<RefusalCause, readonly [code: ErrorCode, detail: string, facts?: ErrorFacts]> = {
  'unknown-producer': [
    'producer-fenced',
    'The transactional id does not have this producer id. It may have expired.',
    { isUnknown: true },
  ],
  fenced: [
    'producer-fenced',
    'A newer producer has the same transactional id, or the transaction was aborted: by its timeout, by an operator, or because its owner lost a right.',
  ],
  'other-owner': [
    'forbidden',
    'The transactional id belongs to other credentials. Choose another id, or start a producer that has the grant `transact` for this one.',
    { hasOtherOwner: true },
  ],
  busy: ['transaction-busy', 'Not all participants have confirmed the end of the previous transaction.'],
  'not-open': ['transaction-ended', 'The transaction is not open, or does not include this participant.'],
  stale: ['transaction-ended', 'A later transaction of this producer has begun.', { isStale: true }],
  'key-reused': ['idempotency-key-reused', 'Another transaction was sent with this idempotency key.'],
  'no-room': [
    'too-many-transactions',
    'The caller has used up its share of the room for open transactions, transactional ids and idempotency keys.',
  ],
  'too-many-participants': [
    'invalid-parameter',
    `A transaction can write to at most ${TRANSACTION_LIMITS.participants} partitions and groups.`,
  ],
  'too-many-groups': [
    'invalid-parameter',
    'The transaction has offsets for too many topics and groups. Spread them over several transactions.',
  ],
}

export function refusalError(cause: RefusalCause): SynodError {
  const [code, detail, facts = {}] = REFUSAL_TEXTS[cause]
  return new SynodError(code, detail, { facts })
}

/** An 'outcome-unknown' error with a message about transactions. The default message is meant for produce requests. */
export function unconfirmedTransaction(cause?: SynodError): SynodError {
  const detail =
    'The coordinator of the transaction did not confirm the request, so it may or may not have succeeded.'
  return new SynodError('outcome-unknown', detail, { cause })
}
