import { given, urlOf, type Call } from '../snippets/call.ts'

/** The most characters of a body that are shown: the first ones of an ordinary response, or the last ones of a stream. */
const SHOWN_MAX = 64_000
const UPDATE_MS = 100

/** The part of a "Try it" call's response that has arrived so far. */
export interface Progress {
  readonly isOpen: boolean
  readonly status?: number
  /** The status in words, or why there is none. */
  readonly summary: string
  readonly tookMs?: number
  readonly headers: readonly (readonly [string, string])[]
  readonly body: string
  readonly isCut: boolean
}

export interface Exchange {
  stop(): void
  /** Only on a WebSocket. */
  send?: (frame: string) => void
}

/** Makes the call with the login cookie. Unlike the console's requests, it is never repeated or sent to another broker. */
export function startExchange(call: Call, isSocket: boolean, show: (progress: Progress) => void): Exchange {
  let progress: Progress = {
    isOpen: true,
    summary: 'Waiting for the response',
    headers: [],
    body: '',
    isCut: false,
  }
  let timer: number | undefined
  const startedMs = performance.now()
  const tookMs = () => Math.round(performance.now() - startedMs)
  const update = (change: Partial<Progress>): void => {
    progress = { ...progress, ...change }
    timer ??= setTimeout(() => {
      timer = undefined
      show(progress)
    }, UPDATE_MS)
  }
  const append = (text: string): void => {
    const body = progress.body + text
    const kept = isSocket || call.isStream === true ? body.slice(-SHOWN_MAX) : body.slice(0, SHOWN_MAX)
    update({ body: kept, isCut: progress.isCut || kept !== body })
  }
  show(progress)

  if (isSocket) {
    const socket = new WebSocket(urlOf(call).replace(/^http/, 'ws'))
    socket.onopen = () => update({ status: 101, summary: 'Connected', tookMs: tookMs() })
    socket.onmessage = ({ data }) => append(`< ${typeof data === 'string' ? data : '(binary frame)'}\n`)
    socket.onclose = ({ code, reason }) => {
      const refused =
        'The broker did not accept the connection. Browsers hide the reason, but the command above shows it.'
      update({
        isOpen: false,
        summary: progress.status === undefined ? refused : `Closed with ${code} ${reason}`,
      })
    }
    const send = (frame: string): void => {
      socket.send(frame)
      append(`> ${frame.replaceAll(/\n\s*/g, '')}\n`)
    }
    return { stop: () => socket.close(1000), send }
  }

  const abort = new AbortController()
  const run = async (): Promise<void> => {
    const { method, headers, body } = call
    const init = { method, headers: given(headers), body: (body as string | undefined) ?? null }
    const response = await fetch(urlOf(call), { ...init, cache: 'no-store', signal: abort.signal })
    update({
      status: response.status,
      summary: response.statusText,
      tookMs: tookMs(),
      headers: [...response.headers],
    })
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader()
    for (let piece = await reader?.read(); piece?.done === false; piece = await reader?.read())
      append(piece.value)
  }
  run().then(
    () => update({ isOpen: false }),
    (error: unknown) =>
      update({
        isOpen: false,
        summary: abort.signal.aborted ? 'Stopped' : `The request failed. ${String(error)}`,
      }),
  )
  return { stop: () => abort.abort() }
}
