import type { Meter } from '../../../limits/meter.ts'
import type { WebSocketConnection } from '../connection.ts'
import type { ClientFrame } from './session-frames.ts'

/** Charges a frame to the caller's limits. While they are used up, the broker reads no further frames. */
export function paceSession(
  connection: WebSocketConnection,
  meter: Meter,
  type: ClientFrame['type'],
  byteCount: number,
): void {
  // The other frames only steer work that has been paid for.
  if (type !== 'produce' && type !== 'subscribe' && type !== 'seek' && type !== 'watch') return
  meter.pay('requestsPerSecond', 1)
  if (type === 'produce') meter.pay('produceBytesPerSecond', byteCount)
  const first = pauseAfter(meter, type)
  if (first === undefined) return
  const wait = async (): Promise<void> => {
    let pause: Promise<void> | undefined = first
    for (; pause !== undefined && connection.isOpen; pause = pauseAfter(meter, type)) await pause
  }
  connection.holdMessages(wait())
}

function pauseAfter(meter: Meter, type: ClientFrame['type']): Promise<void> | undefined {
  return (
    meter.pause('requestsPerSecond') ??
    (type === 'produce' ? meter.pause('produceBytesPerSecond') : undefined)
  )
}
