import type { Observation } from './history.ts'

/** Longer than any broker lets a request wait. */
const TIMEOUT_MS = 12_000
const REST_MS = 50

/** A client's id in the history. After an unknown outcome, the client continues under a new id. */
export class Client {
  static #last = 0
  #number = ++Client.#last

  /** The id under which to record an operation with this outcome. */
  next(observation: Observation): number {
    const number = this.#number
    if (observation.outcome === 'unknown') this.#number = ++Client.#last
    return number
  }

  rest(): Promise<void> {
    return new Promise((resolve) => setTimeout(resolve, REST_MS))
  }
}

export interface Answered {
  readonly status: number
  readonly body: Record<string, unknown>
  readonly etag?: string | undefined
}

/** 'unknown' when no answer came. */
export async function ask(url: string, init: RequestInit): Promise<Answered | 'unknown'> {
  try {
    const response = await fetch(url, { ...init, signal: AbortSignal.timeout(TIMEOUT_MS) })
    const text = await response.text()
    const body = text === '' ? {} : (JSON.parse(text) as Record<string, unknown>)
    return { status: response.status, body, etag: response.headers.get('etag') ?? undefined }
  } catch (error) {
    const { cause } = error as { cause?: { code?: string } }
    // The connection was refused, so the request had no effect.
    if (cause?.code === 'ECONNREFUSED') return { status: 0, body: { sideEffects: 'none' } }
    return 'unknown'
  }
}
