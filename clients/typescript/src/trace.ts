/** Carries OpenTelemetry's context to and from records. See "Traces" in clients/DESIGN.md. */
import type { RecordInput, SynodRecord } from './records.ts'

type Carrier = Record<string, string>

/** The global objects that an OpenTelemetry SDK registers. Both are absent without an SDK. */
interface Registered {
  readonly context?: {
    active(): object
    with<Result>(context: object, run: () => Result): Result
  }
  readonly propagation?: {
    inject(context: object, carrier: Carrier, setter: typeof ACCESS): void
    extract(context: object, carrier: Carrier, getter: typeof ACCESS): object
  }
}

/** The global key that all copies of @opentelemetry/api 1.x share. Importing the package would force every page to use a bundler. */
const API = Symbol.for('opentelemetry.js.api.1')
const TRACE_HEADER = /^trace(?:parent|state)$/i

const ACCESS = {
  keys: (carrier: Carrier): string[] => Object.keys(carrier),
  get: (carrier: Carrier, name: string): string | undefined => carrier[name],
  set: (carrier: Carrier, name: string, value: string): void => void (carrier[name] = value),
}

const registered = (): Registered => (globalThis as { [API]?: Registered })[API] ?? {}

/** Returns only `traceparent` and `tracestate`, with names in lower case. */
export function traceIn(headers: SynodRecord['headers'] = {}): Carrier {
  const trace: Carrier = {}
  for (const [name, value] of Object.entries(headers))
    if (value !== null && TRACE_HEADER.test(name)) trace[name.toLowerCase()] = value
  return trace
}

/** Adds the active trace to the headers of a request, unless they have one. */
export function withActiveTrace(headers: Readonly<Carrier> = {}): Readonly<Carrier> {
  const { context, propagation } = registered()
  if (context === undefined || 'traceparent' in headers) return headers
  const injected: Carrier = {}
  propagation?.inject(context.active(), injected, ACCESS)
  return { ...traceIn(injected), ...headers }
}

/** Writes a trace into a record, by the rule with which a record inherits that of its request: its own headers win. */
export function withTrace(record: RecordInput, trace: Readonly<Carrier>): RecordInput {
  const own = traceIn({ ...record.headers, ...record.headersBase64 })
  if ('traceparent' in own) return record
  const missing = Object.entries(trace).filter(([name]) => !(name in own))
  return { ...record, headers: { ...record.headers, ...Object.fromEntries(missing) } }
}

/**
 * Calls `run` in the record's OpenTelemetry trace, so that its spans and its produces continue that trace. `work` does this by
 * itself. Without an SDK, or if the record has no trace, it only calls `run`.
 */
export function inTraceOf<Result>({ headers }: Pick<SynodRecord, 'headers'>, run: () => Result): Result {
  const { context, propagation } = registered()
  if (context === undefined || propagation === undefined) return run()
  return context.with(propagation.extract(context.active(), traceIn(headers), ACCESS), run)
}

/** Binds a handler to the current trace context, so that it does not inherit the trace of the handler whose ack started it. */
export function inPresentContext<Input>(handler: (input: Input) => unknown): (input: Input) => unknown {
  const { context } = registered()
  if (context === undefined) return handler
  const present = context.active()
  return (input) => context.with(present, () => handler(input))
}
