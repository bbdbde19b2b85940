import { isTransient, SynodError } from '../../../errors.ts'
import { retryFor, UNREADABLE_MS_MAX } from '../../follow/retry.ts'
import type { ConsumerContext } from './consumer.ts'

/** Repeats a call while the group has no coordinator. All calls about groups are safe to repeat. */
export function retryCall<T>(
  { gateway, timers }: ConsumerContext,
  call: () => Promise<T>,
  signal: AbortSignal = gateway.closing,
): Promise<T> {
  return retryFor(UNREADABLE_MS_MAX, timers, call, (error) => {
    const isUnknown = error instanceof SynodError && error.code === 'outcome-unknown'
    return !signal.aborted && (isUnknown || isTransient(error, 'read') || isTransient(error, 'append'))
  })
}
