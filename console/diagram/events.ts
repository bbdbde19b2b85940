import type { TraceEvent } from '../../src/consensus/trace/event.ts'

/** Real traces lack these fields, because only a simulation knows them. */
interface Annotations {
  /** Names for the entries in the event's slots. */
  readonly values?: readonly string[]
  /** The message is known to be lost. */
  readonly isLost?: boolean
  /** Set on a `chosen` event if the broker then sends a receipt to the producer. */
  readonly isAnswered?: boolean
}

/** An outside action on the cluster, such as cutting a link. Without `broker`, it is drawn across all brokers' timelines. */
export interface Note {
  readonly kind: 'note'
  readonly atMs: number
  readonly broker?: number
  readonly label: string
  readonly sentence: string
}

export type Annotated<Event> = Event & Annotations
export type DiagramEvent = Annotated<TraceEvent> | Note
