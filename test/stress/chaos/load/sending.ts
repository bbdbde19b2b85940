import { crc32 } from 'node:zlib'
import type { Random } from '../../../support/random.ts'

/** The outcome of one attempt. */
export type Try =
  | { readonly kind: 'stored'; readonly partition: number; readonly offset: number | undefined }
  /** The broker returned a problem. With `isUnclear`, the record may still have been stored. */
  | { readonly kind: 'refused'; readonly isUnclear: boolean; readonly status: number; readonly code: string }
  /** No response arrived. The outcome is unclear unless the request certainly reached no broker. */
  | { readonly kind: 'silence'; readonly isUnclear: boolean }

interface AnswerBody {
  readonly partition: number
  readonly offset?: number
  readonly code?: string
  readonly sideEffects?: 'none' | 'possible'
}

/** Sends one record without retrying. */
export async function sendRecord(
  url: string,
  text: string,
  options: { readonly headers: Readonly<Record<string, string>>; readonly timeoutMs: number },
): Promise<Try> {
  try {
    const response = await fetch(url, {
      method: 'POST',
      body: text,
      headers: { 'content-type': 'text/plain', ...options.headers },
      signal: AbortSignal.timeout(options.timeoutMs),
    })
    const body = (await response.json()) as AnswerBody
    if (response.ok) return { kind: 'stored', partition: body.partition, offset: body.offset }
    const isUnclear = body.sideEffects !== 'none'
    return { kind: 'refused', isUnclear, status: response.status, code: String(body.code) }
  } catch (error) {
    return { kind: 'silence', isUnclear: !isRefusedConnection(error) }
  }
}

function isRefusedConnection(error: unknown): boolean {
  const cause = error instanceof Error ? error.cause : undefined
  return cause instanceof Error && 'code' in cause && cause.code === 'ECONNREFUSED'
}

/** Statuses that no fault explains, given a valid request. */
export function isUnexpected(status: number): boolean {
  return status < 503 && status !== 408 && status !== 429
}

/** A text that starts with `name`. Usually short, occasionally many kilobytes. */
export function textOf(name: string, random: Random): string {
  const length = random.chance(0.9) ? random.integer(200) : random.integer(20_000)
  return `${name} ${'synod '.repeat(length / 6)}`
}

/** The text's id in the history: its name plus a checksum, so that any corruption changes it. */
export function valueOf(text: string): string {
  const [name = ''] = text.split(' ', 1)
  return `${name}#${crc32(text).toString(16)}`
}
