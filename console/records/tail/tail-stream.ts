import type { Stream, StreamLink } from '../../worker/protocol.ts'
import type { Snapshot, TailQuery, TailView } from './messages.ts'
import { Subscriptions } from './subscriptions.ts'
import { Tail } from './tail.ts'

const TICK_MS = 100

/** Runs a tail in the worker. The page gets a snapshot at most ten times a second, and only if it has changed. */
export function tailStream(
  request: { readonly query: TailQuery; readonly view: TailView },
  link: StreamLink<Snapshot>,
): Stream<TailView> {
  const subscriptions = new Subscriptions(link)
  const tail = new Tail(request.query, request.view, subscriptions)
  let posted = ''
  let hasCaughtUp = false
  const tick = (): void => {
    const snapshot = tail.tick(performance.now())
    const text = JSON.stringify(snapshot)
    if (text !== posted) link.post(snapshot)
    posted = text
  }
  const timer = setInterval(tick, TICK_MS)
  return {
    start() {
      subscriptions.forget()
      tail.reader.open()
    },
    onFrame(frame, values, part) {
      subscriptions.receive(frame, values, part)
      tail.advance(performance.now())
      // The first rows do not wait for the timer.
      if (hasCaughtUp || !tail.reader.isCaughtUp) return
      hasCaughtUp = true
      tick()
    },
    onCommand: (view) => tail.show(view),
    close() {
      clearInterval(timer)
      tail.reader.close()
    },
  }
}
