/** The cases that every client must pass, in order. See clients/CONFORMANCE.md. */
export const CASES = [
  'create',
  'raw-bytes',
  'batch',
  'page',
  'stream',
  'subscribe',
  'hard-json',
  'binary-keys',
  'resume',
  'not-found',
  'conflict',
  'too-large',
  'unavailable',
  'odd-text',
  'page-wait',
  'batches',
  'ingest',
  'wrong-port',
  'broken-stream',
  'large-frame',
] as const

export type CaseName = (typeof CASES)[number]

export interface CaseResult {
  readonly name: string
  readonly isPassed: boolean
  /** A sentence that says what went wrong. */
  readonly detail?: string | undefined
  /** Since the case before it was reported, or since the script began. */
  readonly tookMs: number
}
