import { isTransient } from '../../../../base/errors.ts'
import { retryFor, UNREADABLE_MS_MAX } from '../../../service/log-reads.ts'
import { isUnconfirmed } from '../socket/close-code.ts'
import type { ConsumerContext } from './consumer.ts'

/** Repeats a call while the group has no coordinator. All calls about groups are safe to repeat. */
export function retryCall<T>(
  { gateway, timers }: ConsumerContext,
  call: () => Promise<T>,
  signal: AbortSignal = gateway.closing,
): Promise<T> {
  return retryFor(UNREADABLE_MS_MAX, timers, call, (error) => {
    return (
      !signal.aborted && (isUnconfirmed(error) || isTransient(error, 'read') || isTransient(error, 'append'))
    )
  })
}
