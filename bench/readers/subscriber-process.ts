import { DELAY_BUCKETS, SubscriberSocket } from './subscriber-sockets.ts'

/** A command for a subscriber process. The response is always a `Report`. */
export type Command =
  | {
      readonly do: 'open'
      readonly url: string
      readonly count: number
      readonly isReading: boolean
      readonly localAddress: string
    }
  /** Resumes the idlers, which are the subscribers that do not read. */
  | { readonly do: 'read-all' }
  /** Closes the idlers. */
  | { readonly do: 'end-idle' }
  | { readonly do: 'look' }
  /** Like `look`, but also resets the delay histogram. */
  | { readonly do: 'report' }

export interface Report {
  /** The readers' delay histogram, as pairs of tenths of a millisecond and count. */
  readonly delays: readonly (readonly [number, number])[]
  readonly readers: Group
  readonly idlers: Group
}

interface Group {
  readonly count: number
  readonly closedCount: number
  readonly closeCodes: readonly number[]
  readonly faultCount: number
  /** The range of the next expected value number over all open sockets. */
  readonly nextLeast: number
  readonly nextMost: number
}

const OPENING_AT_ONCE = 100
const readers: SubscriberSocket[] = []
let idlers: SubscriberSocket[] = []
let delays = new Uint32Array(DELAY_BUCKETS)
const unmeasured = new Uint32Array(DELAY_BUCKETS)

async function open(order: Extract<Command, { do: 'open' }>): Promise<void> {
  for (let left = order.count; left > 0; left -= OPENING_AT_ONCE) {
    const sockets = Array.from(
      { length: Math.min(left, OPENING_AT_ONCE) },
      () =>
        new SubscriberSocket(order.url, order.localAddress, () => (order.isReading ? delays : unmeasured)),
    )
    await Promise.all(
      sockets.map(async (socket) => {
        await socket.opened
        if (!order.isReading) socket.pause()
      }),
    )
    ;(order.isReading ? readers : idlers).push(...sockets)
  }
}

function groupOf(sockets: readonly SubscriberSocket[]): Group {
  const nexts = sockets.filter(({ isClosed }) => !isClosed).map(({ next }) => next ?? 0)
  return {
    count: sockets.length,
    closedCount: sockets.filter(({ isClosed }) => isClosed).length,
    closeCodes: sockets.flatMap(({ closeCode }) => closeCode ?? []),
    faultCount: sockets.reduce((sum, { faultCount }) => sum + faultCount, 0),
    nextLeast: nexts.reduce((least, next) => Math.min(least, next), Infinity),
    nextMost: nexts.reduce((most, next) => Math.max(most, next), 0),
  }
}

function report(): Report {
  const pairs = [...delays].flatMap((count, tenths) => (count === 0 ? [] : [[tenths, count] as const]))
  return { delays: pairs, readers: groupOf(readers), idlers: groupOf(idlers) }
}

async function execute(order: Command): Promise<void> {
  if (order.do === 'open') await open(order)
  if (order.do === 'read-all') for (const socket of idlers) socket.resume()
  if (order.do === 'end-idle') {
    for (const socket of idlers) socket.end()
    idlers = []
  }
  process.send?.(report())
  if (order.do === 'report') delays = new Uint32Array(DELAY_BUCKETS)
}

process.on('message', (order: Command) => {
  execute(order).catch((error: unknown) => {
    console.error(error)
    process.exit(1)
  })
})
process.on('disconnect', () => process.exit(0))
