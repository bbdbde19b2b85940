/**
 * The request headers for the trace in TRACEPARENT and TRACESTATE, which `synod work` and many CI systems set. The broker ignores
 * an invalid trace, so only what cannot be sent is left out here.
 */
export function inheritedTrace(): Record<string, string> {
  const headers: Record<string, string> = {}
  for (const name of ['traceparent', 'tracestate']) {
    const value = process.env[name.toUpperCase()] ?? ''
    if (/^[ -~]{1,4096}$/.test(value)) headers[name] = value
  }
  return headers
}
