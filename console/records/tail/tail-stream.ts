import type { Stream, StreamLink } from '../../api/stream-protocol.ts'
import type { Snapshot, TailQuery, TailView } from './messages.ts'
import { Subscriptions } from './subscriptions.ts'
import { Tail } from './tail.ts'

const TICK_MS = 100
/** The slower update interval for when each update replaces all rows. Such a list is unreadable, and the most costly to draw. */
const FLOOD_TICK_MS = 300

/** Runs a tail in the worker. The page gets a snapshot at each tick and after each command, if it has changed. */
export function tailStream(
  request: { readonly query: TailQuery; readonly view: TailView },
  link: StreamLink<Snapshot>,
): Stream<TailView> {
  const subscriptions = new Subscriptions(link)
  let tail = new Tail(request.query, request.view, subscriptions, link.get)
  let posted = ''
  let hasCaughtUp = false
  let found = 0
  let timer = setTimeout(tick, TICK_MS)
  function tick(): void {
    const snapshot = tail.tick(performance.now())
    const isFlood = request.query.from === undefined && snapshot.found - found > snapshot.rows.length
    found = snapshot.found
    clearTimeout(timer)
    timer = setTimeout(tick, isFlood ? FLOOD_TICK_MS : TICK_MS)
    const text = JSON.stringify(snapshot)
    if (text !== posted) link.post(snapshot)
    posted = text
  }
  return {
    start() {
      subscriptions.forget()
      tail.reader.open()
    },
    onFrame(frame, values, part) {
      subscriptions.receive(frame, values, part)
      tail.advance(performance.now())
      // Send the first rows as soon as the reader has caught up, without waiting for the timer.
      if (hasCaughtUp || !tail.reader.isCaughtUp) return
      hasCaughtUp = true
      tick()
    },
    onCommand(view) {
      if (!tail.canShow(view)) {
        tail.close()
        tail = new Tail(request.query, view, subscriptions, link.get)
        tail.reader.open()
      }
      tail.show(view)
      tick()
    },
    close() {
      clearTimeout(timer)
      tail.close()
    },
  }
}

declare module '../../api/stream-protocol.ts' {
  interface StreamKinds {
    tail: typeof tailStream
  }
}
