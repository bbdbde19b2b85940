import type { Timers } from '../../../../base/time/clock.ts'
import { uncachedFrames, type FrameStyle } from '../batch-frames.ts'
import type { WebSocketConnection } from '../socket/connection.ts'
import { CREDIT_MAX } from '../../../service/read/credit.ts'
import type { SimpleFeed } from '../simple-session.ts'
import type { ConsumerContext } from './consumer.ts'
import { GroupSubscription, type GroupTarget } from '../../../service/groups/subscription.ts'
import { Pings } from '../socket/group-socket.ts'

/** Many libraries reply to a ping only when the application has read up to it. */
const RECORDS_PER_PING = 10

interface SimpleGroupOptions {
  readonly gateway: ConsumerContext['gateway']
  readonly timers: Timers
  readonly target: GroupTarget
  readonly style: FrameStyle
}

/** A group subscription on a simple WebSocket: automatic acks, no credit, and no frames except records. */
export function simpleGroupFeed(
  connection: WebSocketConnection,
  { gateway, timers, target, style }: SimpleGroupOptions,
  onFailed: (error: unknown) => void,
): SimpleFeed {
  const subscription = new GroupSubscription({
    gateway,
    timers,
    connection,
    pings: new Pings(connection, timers),
    credit: { records: CREDIT_MAX, bytes: CREDIT_MAX },
    isAutoAck: true,
    output: {
      recordsPerPing: style.kind === 'arrays' ? style.batchMax : RECORDS_PER_PING,
      encode: (records, { source, fence }) => [
        uncachedFrames(
          target.group.topic.name,
          records.map(({ partition, record, attempt }) => ({
            partition,
            record,
            members: { attempt, source, fence },
          })),
          style,
        ),
      ],
      report: () => undefined,
    },
    onFailed,
  })
  return {
    run: () => subscription.start(target),
    stop: () => subscription.stop(),
    // The client never learns a generated member id, so it leaves even if its socket breaks.
    end: () => subscription.end(gateway.closing.aborted ? 'release' : 'leave'),
  }
}
