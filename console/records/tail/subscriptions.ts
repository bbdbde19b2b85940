import type { Problem, Schemas } from '../../api/types.ts'
import type { Frame as AnyFrame, StreamLink } from '../../api/stream-protocol.ts'
import type { Amount } from './credit.ts'
import type { Received } from './messages.ts'

export type Frame =
  | Schemas['SubscribedFrame' | 'ResetFrame' | 'CompleteFrame']
  | { readonly type: 'error'; readonly problem: Problem }
  | {
      readonly type: 'records'
      readonly cursor: string
      readonly position?: Schemas['SessionPosition']
      readonly records: readonly Received[]
    }

export type Subscribe = Pick<
  Schemas['SubscribeFrame'],
  'topic' | 'partitions' | 'from' | 'cursor' | 'selection' | 'credit'
>

/** A handle to one subscription. After `close`, its listener gets no more frames, not even those already in flight. */
export interface Subscription {
  grant(amount: Amount): void
  close(): void
}

/** The subscriptions of one stream on the current socket. */
export class Subscriptions {
  readonly #link: Pick<StreamLink<never>, 'send'>
  readonly #listeners = new Map<number, (frame: Frame) => void>()
  #count = 0

  constructor(link: Pick<StreamLink<never>, 'send'>) {
    this.#link = link
  }

  open(request: Subscribe, onFrame: (frame: Frame) => void): Subscription {
    const part = ++this.#count
    this.#listeners.set(part, onFrame)
    this.#link.send({ type: 'subscribe', ...request }, part)
    return {
      grant: (amount) => this.#link.send({ type: 'credit', ...amount }, part),
      close: () => {
        if (this.#listeners.delete(part)) this.#link.send({ type: 'unsubscribe' }, part)
      },
    }
  }

  /** Call this for a new socket: the subscriptions have ended with the old one. */
  forget(): void {
    this.#listeners.clear()
  }

  receive(frame: AnyFrame, values: Uint8Array, part: number): void {
    const listener = this.#listeners.get(part)
    if (frame.type === 'error') this.#listeners.delete(part)
    if (frame.type !== 'records') return listener?.(frame as Frame)
    let end = 0
    const records = (frame['records'] as Schemas['BinaryRecord'][]).map((record) =>
      Object.assign(record, { value: values.subarray(end, (end += record.size ?? 0)) }),
    )
    listener?.({ ...(frame as Extract<Frame, { type: 'records' }>), records })
  }
}
