import { effect, signal } from '@preact/signals'
import type { FromWorker, StreamKinds, StreamTypes, ToWorker } from './stream-protocol.ts'
import { callerId, needsLogin } from './caller.ts'
import { token } from './client.ts'
import { currentBroker, findBroker, HOME, isOffline, isVisible } from './connection.ts'

declare const trustedTypes:
  | { createPolicy(name: string, rules: object): { createScriptURL(url: string): string } }
  | undefined

const WORKER_URL = HOME.url + document.documentElement.dataset['worker']!
/** The Content Security Policy accepts a script's URL only from a Trusted Types policy. */
const policy =
  typeof trustedTypes === 'undefined'
    ? undefined
    : trustedTypes.createPolicy('worker', { createScriptURL: () => WORKER_URL })
const worker = new Worker(policy?.createScriptURL('') ?? WORKER_URL, { type: 'module' })
const post = (message: ToWorker): void => worker.postMessage(message)
const listeners = new Map<string, (update: never) => void>()
let streamCount = 0

/** How long the socket may be disconnected before the page reports it as down. A failover takes less time. */
const SOCKET_DOWN_MS = 3_000
/** The socket has been down for a while, so whatever it has delivered is old. */
export const isSocketDown = signal(false)
let downTimer: number | undefined

worker.onmessage = ({ data }: MessageEvent<FromWorker>) => {
  if (data.type === 'update') return listeners.get(data.sid)?.(data.update as never)
  if (data.type === 'disconnected') {
    downTimer ??= setTimeout(() => (isSocketDown.value = true), SOCKET_DOWN_MS)
    void findBroker()
  } else forgetOutage()
}

function forgetOutage(): void {
  clearTimeout(downTimer)
  downTimer = undefined
  isSocketDown.value = false
}

effect(() => {
  const broker = currentBroker.value
  // No socket is opened while all brokers are down. `findBroker` keeps probing them, and the socket opens as soon as one is back.
  const isWanted = isVisible.value && !isOffline.value && callerId.value !== undefined && !needsLogin.value
  if (!isWanted) forgetOutage()
  const target = { url: broker.url, caller: callerId.value, token: broker === HOME ? undefined : token.value }
  post({ type: 'connect', target: isWanted ? target : undefined })
})

export interface StreamHandle<Command> {
  send(command: Command): void
  close(): void
}

/** Runs a stream in the worker. It continues across brokers, and pauses while the page is hidden. */
export function openStream<Kind extends keyof StreamKinds>(
  kind: Kind,
  request: StreamTypes<Kind>['request'],
  onUpdate: (update: StreamTypes<Kind>['update']) => void,
): StreamHandle<StreamTypes<Kind>['command']> {
  const sid = `s${++streamCount}`
  listeners.set(sid, onUpdate)
  post({ type: 'open', sid, kind, request })
  return {
    send: (command) => post({ type: 'command', sid, command }),
    close() {
      listeners.delete(sid)
      post({ type: 'close', sid })
    },
  }
}
