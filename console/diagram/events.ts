import type { TraceEvent } from '../../src/consensus/trace/event.ts'

/** Real traces lack these fields, because only a simulation knows them. */
interface Annotations {
  /** Names for the entries in the event's slots. */
  readonly values?: readonly string[]
  /** The message is known to be lost. */
  readonly isLost?: boolean
  /** With these chosen slots, the broker answers a producer. */
  readonly isAnswered?: boolean
}

/** Something that was done to the cluster from outside. Without a broker, it is drawn across all lanes. */
export interface Note {
  readonly kind: 'note'
  readonly atMs: number
  readonly broker?: number
  readonly label: string
  readonly sentence: string
}

export type Annotated<Event> = Event & Annotations
export type DiagramEvent = Annotated<TraceEvent> | Note
