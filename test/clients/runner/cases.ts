/** The cases that every client must pass, in order. See clients/CONFORMANCE.md. */
export const CASES = [
  'create',
  'raw-bytes',
  'batch',
  'shared-requests',
  'page',
  'stream',
  'subscribe',
  'hard-json',
  'binary-keys',
  'keys',
  'traces',
  'schedules',
  'generated',
  'table',
  'ends',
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
  'lost-response',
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

/** `run` returns what went wrong, or '' if the case has passed. */
export interface RunnerCase {
  readonly name: string
  run(): Promise<string>
}

/** The last lines of each process, and then the error, because a report keeps only the end of a long text. */
export function explain(error: string, processes: readonly { readonly transcript: string[] }[]): string {
  const lines = processes.flatMap(({ transcript }, index) =>
    transcript.slice(-Math.ceil(30 / processes.length)).map((line) => `  process ${index + 1} ${line}`),
  )
  return ['', ...lines, error].join('\n')
}

/** Starts the cases in their order, and keeps `atOnce` of them running. */
export async function runCases(
  cases: readonly RunnerCase[],
  atOnce: number,
  onCase: (result: CaseResult) => void,
): Promise<void> {
  const waiting = cases.values()
  const work = async (): Promise<void> => {
    for (const { name, run } of waiting) {
      const startMs = performance.now()
      const detail = await run()
      onCase({ name, isPassed: detail === '', detail, tookMs: performance.now() - startMs })
    }
  }
  await Promise.all(Array.from({ length: atOnce }, work))
}
