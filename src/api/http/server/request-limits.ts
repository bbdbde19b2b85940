import type { ServerResponse } from 'node:http'

import type { Meter } from '../../../services/access/limits/meter.ts'
import type { AccessRule } from './credentials.ts'

const READING_RULES: readonly AccessRule[] = ['read', 'consume']

/** The parts of an endpoint that decide which limits apply to it. */
interface Metered {
  readonly route: { readonly access: AccessRule }
  readonly body?: string | undefined
  readonly isStream?: true | undefined
}

/**
 * Rejects a request whose caller has used up a limit, before its body is read. Streams are slowed later instead, and
 * probes and documents are free. Errors: 'rate-limited'.
 */
export function limitRequest(
  meter: Meter,
  { route, body, isStream }: Metered,
  response: ServerResponse,
): void {
  if (route.access === 'public') return
  if (body === 'record' || body === 'batch') meter.check('produceBytesPerSecond')
  const isLimitedRead =
    meter.principal.limits.readBytesPerSecond !== undefined &&
    body === undefined &&
    isStream !== true &&
    READING_RULES.includes(route.access)
  if (isLimitedRead) meter.check('readBytesPerSecond')
  meter.admitRequest()
  if (!isLimitedRead) return
  // The caller pays when the response is ready, not when it has read it.
  response.once('prefinish', () => {
    const isRecords = response.statusCode === 200 && response.req.method !== 'HEAD'
    if (isRecords) meter.pay('readBytesPerSecond', Number(response.getHeader('content-length') ?? 0))
  })
}
