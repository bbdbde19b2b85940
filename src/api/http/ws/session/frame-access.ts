import { FEEDS } from '../../feeds/feeds.ts'
import type { Need } from '../../server/credentials.ts'
import type { FrameCost } from '../socket/frame-pace.ts'
import type { ClientFrame, ClientFrameOf } from './session-frames.ts'

/**
 * What a frame needs besides an authenticated session. With 'subscription', it needs the right of the subscription that
 * it addresses. That takes no check of its own, because a subscription is removed as soon as it loses its right.
 */
type FrameAccess<Frame> = 'nothing' | 'subscription' | ((frame: Frame) => Need)

/** A new client frame does not compile without an entry. */
const FRAME_ACCESS = {
  auth: 'nothing',
  ping: 'nothing',
  subscribe: ({ topic, group }) => ({
    requirement: group === undefined ? 'read' : 'consume',
    target: { topic, group: group?.name },
  }),
  watch: ({ feed, topic }) => ({ requirement: FEEDS[feed].rule, target: { topic } }),
  produce: ({ topic }) => ({ requirement: 'produce', target: { topic } }),
  credit: 'subscription',
  seek: 'subscription',
  unsubscribe: 'subscription',
  ack: 'subscription',
  release: 'subscription',
  drain: 'subscription',
  pause: 'subscription',
} satisfies { readonly [Type in ClientFrame['type']]: FrameAccess<ClientFrameOf<Type>> }

/** A new client frame does not compile without an entry. */
const FRAME_COST: Readonly<Record<ClientFrame['type'], FrameCost>> = {
  auth: 'request',
  subscribe: 'request',
  watch: 'request',
  seek: 'request',
  produce: 'produce',
  ping: 'small',
  credit: 'small',
  unsubscribe: 'small',
  ack: 'small',
  release: 'small',
  drain: 'small',
  // It restarts the reading of all partitions, like a seek.
  pause: 'request',
}

export function costOf({ type }: ClientFrame): FrameCost {
  return FRAME_COST[type]
}

export function needOf(frame: ClientFrame): Need | undefined {
  const access = FRAME_ACCESS[frame.type] as FrameAccess<ClientFrame>
  return typeof access === 'function' ? access(frame) : undefined
}
