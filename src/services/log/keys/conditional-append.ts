import { isUtf8 } from 'node:buffer'
import { SynodError } from '../../../base/errors.ts'
import { HELD_BACK_HINT } from '../../../base/topic.ts'
import type { Timers } from '../../../base/time/clock.ts'
import { NO_VALUE, UNWRITTEN } from '../port/keys.ts'
import type { AppendReceipt, KeyCondition } from '../port/log.ts'
import { heldBackText } from '../port/transaction.ts'
import { withExpectedOffset } from '../records/record-batch.ts'
import { isTombstoneRecord } from '../records/record-codec.ts'
import type { KeyIndex } from './key-index.ts'
import { CHECK_AGAIN } from './guards.ts'
import { findInLatest } from './lookups.ts'

const ANSWER_MS = 500

export interface ConditionalAppend {
  /** The encoded batch. Its object identity identifies this append, so no other append may use the same object. */
  readonly batch: Uint8Array
  readonly conditions: readonly KeyCondition[]
  readonly acks: 'majority' | 'all'
  readonly timeoutMs: number
}

/** Leader only. Stores the batch if its conditions hold at its slot (DESIGN.md#conditional-writes). Errors: 'key-changed' {keyOffset}. */
export async function appendIf(
  index: KeyIndex,
  { batch, conditions, acks, timeoutMs }: ConditionalAppend,
  clock: Timers,
): Promise<AppendReceipt> {
  const { partition, guards } = index
  const deadlineMs = clock.nowMs() + timeoutMs
  const append = (body: Uint8Array) => partition.append(body, { acks, timeoutMs: deadlineMs - clock.nowMs() })
  const keys = conditions.map(({ key }) => Buffer.from(key))
  const guard = guards.open(batch, keys)
  try {
    for (let isConfirmed = false; clock.nowMs() < deadlineMs;) {
      guard.isOutdated = false
      if (partition.highWatermark < partition.logEnd) await transactionsEnded(index, clock, deadlineMs)
      const error = await firstUnmet(index, conditions, keys, () => clock.nowMs() >= deadlineMs)
      if (error === undefined) {
        try {
          return await append(batch)
        } catch (refusal) {
          if (refusal !== CHECK_AGAIN) throw refusal
          if (!guard.isOutdated) await guards.nextApplied(clock)
          continue
        }
      }
      if (!isConfirmed) {
        // Confirm leadership before reporting a failed condition. A deposed or newly elected leader may know only an old value.
        await partition.replica.readBarrier()
        isConfirmed = true
        if (guard.isOutdated) continue
      }
      if (!partition.isRepeated(batch)) throw error
      // The condition failed, but the batch is a client's retry, so its first attempt may be what changed the key. Propose it with an
      // impossible expected offset: the state machine then returns the original receipt, and cannot store the batch again.
      return await append(withExpectedOffset(batch, Number.MAX_SAFE_INTEGER)).catch((refusal: unknown) => {
        throw refusal instanceof SynodError && refusal.code === 'offset-mismatch' ? error : refusal
      })
    }
  } finally {
    guards.close(batch)
  }
  throw tooLate()
}

/** Waits until the transactions that are open now have ended, because the check of the conditions cannot see their records. */
async function transactionsEnded(
  { partition, guards }: KeyIndex,
  clock: Timers,
  deadlineMs: number,
): Promise<void> {
  for (const { logEnd } = partition; partition.highWatermark < logEnd; await guards.nextApplied(clock)) {
    // Give up shortly before the deadline, so that the caller gets a definite error, not a timeout with an unknown outcome.
    if (clock.nowMs() < deadlineMs - ANSWER_MS) continue
    throw new SynodError(
      'overloaded',
      `The condition cannot be checked, so nothing was stored. ${heldBackText(partition.heldBack!)}`,
      {
        hint: `Retry. The topic setting \`transactions: false\` rules this out. ${HELD_BACK_HINT}`,
        retryAfterMs: 1_000,
      },
    )
  }
}

function tooLate(): SynodError {
  return new SynodError('overloaded', 'The condition could not be checked in time; nothing was stored.', {
    hint: 'Retry. If this repeats, other writers keep changing the key, or the partition is slow.',
    retryAfterMs: 200,
  })
}

function firstUnmet(
  index: KeyIndex,
  conditions: readonly KeyCondition[],
  keys: readonly Buffer[],
  isLate: () => boolean,
): Promise<SynodError | undefined> {
  return findInLatest(index, keys, (record, at) => {
    if (isLate()) throw tooLate()
    const { expected } = conditions[at]!
    const keyOffset = record === undefined || isTombstoneRecord(record.bytes) ? NO_VALUE : record.offset
    // For a deleted key, the condition may expect either `NO_VALUE` or the offset of the key's tombstone.
    const holds =
      expected === 'any'
        ? keyOffset !== NO_VALUE
        : [keyOffset, record?.offset ?? UNWRITTEN].includes(expected)
    return holds ? undefined : keyChanged(keys[at]!, keyOffset)
  })
}

function keyChanged(key: Buffer, keyOffset: number): SynodError {
  const name = key.toString(isUtf8(key) ? 'utf8' : 'base64').slice(0, 80)
  const state = keyOffset === NO_VALUE ? 'has no value' : `has its latest value at offset ${keyOffset}`
  return new SynodError('key-changed', `The key '${name}' ${state}; nothing was stored.`, {
    facts: { keyOffset },
  })
}
