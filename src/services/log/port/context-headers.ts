import type { RecordDraft } from './record.ts'

const CONTEXT_NAME = /^(?:traceparent|tracestate|ce-.+)$/i

/** Whether the header belongs to W3C Trace Context, or is an attribute of a CloudEvent (docs/guides/traces.md). */
export function isContextHeader(name: string): boolean {
  return CONTEXT_NAME.test(name)
}

/** The record without its inherited headers, which can differ between the attempts of a request. */
export function withoutInherited(draft: RecordDraft): RecordDraft {
  const { inheritedCount = 0, ...rest } = draft
  return inheritedCount === 0 ? draft : { ...rest, headers: draft.headers.slice(0, -inheritedCount) }
}
