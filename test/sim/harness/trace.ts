import type { EventQueue } from '../../support/event-queue.ts'

/**
 * The events of a run. It always computes their hash, which must be equal for two runs of the same seed. It keeps the
 * text only on request.
 */
export class Trace {
  readonly lines: string[] = []
  private low = 0x811c9dc5
  private high = 0x1234567
  eventCount = 0
  private readonly queue: EventQueue
  private readonly isKept: boolean

  constructor(queue: EventQueue, isKept: boolean) {
    this.queue = queue
    this.isKept = isKept
  }

  /** Adds an event to the hash. Calls `line` only if the text is kept. */
  note(kind: number, broker: number, detail: number, line: () => string): void {
    const { nowMs } = this.queue
    this.eventCount++
    this.mix(kind * 0x10000 + broker)
    this.mix(detail)
    this.mix(Math.floor(nowMs * 1024))
    if (this.isKept) this.lines.push(`${nowMs.toFixed(1).padStart(9)}  ${line()}`)
  }

  fault(text: string): void {
    this.note(TRACED.FAULT, 0, text.length, () => text)
  }

  get hash(): string {
    return (this.low >>> 0).toString(16).padStart(8, '0') + (this.high >>> 0).toString(16).padStart(8, '0')
  }

  private mix(value: number): void {
    this.low = Math.imul(this.low ^ (value & 0xffff), 0x01000193) ^ ((value >>> 16) * 0x9e3779b1)
    this.low ^= this.low >>> 13
    this.high = Math.imul(this.high ^ this.low, 0x85ebca6b)
    this.high ^= this.high >>> 16
  }
}

/** The kinds of events. Their numbers are part of the hash. */
export const TRACED = {
  DELIVER: 1,
  CRASH: 4,
  START: 5,
  APPLY: 6,
  ROLE: 7,
  FAULT: 8,
  CLIENT: 9,
} as const
