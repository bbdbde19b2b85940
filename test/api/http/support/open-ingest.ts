import { request, type ClientRequest, type IncomingMessage } from 'node:http'
import type { TestContext } from 'node:test'
import type { Readable } from 'node:stream'
import { cleanUpAfter } from '../../../support/runner/scope.ts'

/** A line of the answer, as far as tests look at it. */
export interface IngestLine {
  readonly partition?: number
  readonly offset?: number
  readonly duplicate?: boolean
  readonly end?: boolean
  readonly accepted?: number
  readonly problem?: {
    readonly code: string
    readonly line?: number
    readonly accepted: number
    readonly sideEffects: string
    readonly retryable: boolean
    readonly detail: string
    readonly results?: readonly IngestLine[]
    readonly [fact: string]: unknown
  }
}

export interface OpenIngest {
  readonly request: ClientRequest
  readonly response: IncomingMessage
  /** The response lines so far. */
  readonly lines: IngestLine[]
  /** Sends the text unchanged. */
  send(text: string): void
  /** Ends the body. */
  end(): void
  /** All lines, once the answer has ended. */
  readonly all: Promise<readonly IngestLine[]>
}

/** Opens a full-duplex ingest on its own socket. Resolves when the response headers arrive. */
export function openIngest(
  t: TestContext,
  url: string,
  options: { readonly headers?: Record<string, string>; readonly isPaused?: boolean } = {},
): Promise<OpenIngest> {
  return new Promise((resolve, reject) => {
    const sent = request(url, {
      method: 'POST',
      headers: { 'Content-Type': 'application/x-ndjson', ...options.headers },
      agent: false,
    })
    cleanUpAfter(t, () => sent.destroy())
    sent.on('error', reject)
    sent.on('response', (response) => resolve(opened(sent, response, options.isPaused === true)))
    sent.flushHeaders()
  })
}

function opened(sent: ClientRequest, response: IncomingMessage, isPaused: boolean): OpenIngest {
  const lines: IngestLine[] = []
  if (!isPaused) onLines(response, (more) => lines.push(...more))
  const all = new Promise<readonly IngestLine[]>((done) => {
    response.once('close', () => done(lines))
    response.on('error', () => undefined)
  })
  return {
    request: sent,
    response,
    lines,
    send: (part) => void sent.write(part),
    end: () => void sent.end(),
    all,
  }
}

/** Calls `take` after each chunk of an ingest response, with the lines that the chunk completes. */
export function onLines(stream: Readable, take: (lines: IngestLine[]) => void): void {
  let rest = ''
  stream.on('data', (chunk: Buffer) => {
    const lines = `${rest}${chunk.toString()}`.split('\n')
    rest = lines.pop() ?? ''
    take(lines.map((line) => JSON.parse(line) as IngestLine))
  })
}
