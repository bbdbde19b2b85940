import type { Logger } from '../observability/logger.ts'
import type { Timers } from '../time/clock.ts'
import type { BrokerId } from '../types/ids.ts'
import { HIDDEN, redact, SECRET_NAMES } from '../types/redact.ts'
import type { Audit, AuditEvent } from './events.ts'
import { RefusalWindow } from './refusal-window.ts'
import { TopicWriter, type AuditDestination } from './topic-writer.ts'

/** How long a stopping broker waits for the audit topic. */
const FLUSH_MS = 1_500
/** Callers choose the paths and fields, and no client can trim the audit topic, so their length is bounded. */
const TEXT_LENGTH_MAX = 600

export interface AuditLogOptions {
  readonly broker: BrokerId
  readonly clock: Timers
  readonly wallMs: () => number
  readonly newId: () => string
  readonly logger: Logger
  /** Writes its lines whatever `logLevel` says. */
  readonly auditLogger: Logger
}

/** Writes each event to the broker's log at once, and to the audit topic in the background. */
export class AuditLog implements Audit {
  /** By the first right that was missing. */
  readonly refusalCounts = new Map<string, number>()
  readonly #options: AuditLogOptions
  readonly #refusals: RefusalWindow
  readonly #writer: TopicWriter
  #destination: AuditDestination | undefined
  #isStopped = false

  constructor(options: AuditLogOptions) {
    this.#options = options
    const { clock, newId, logger } = options
    this.#refusals = new RefusalWindow(clock, (event) => this.record(event))
    const onLoss = () =>
      logger.warn(
        {},
        'The audit topic is not writable and its buffer is full. New events are only in this log.',
      )
    const onStuck = (error: unknown) =>
      logger.warn(
        { reason: String(error) },
        'Appends to the audit topic keep failing. The broker buffers the events and retries.',
      )
    this.#writer = new TopicWriter({ clock, newId, onLoss, onStuck })
  }

  /** Events that are missing from the topic. */
  get lostCount(): number {
    return this.#writer.lostCount
  }

  /** Events that wait for the topic. */
  get bufferedCount(): number {
    return this.#writer.bufferedCount
  }

  /** Call this once the metadata is current. Earlier events have waited in the buffer. */
  start(destination: AuditDestination): void {
    this.#destination = destination
    this.#writer.start(destination)
  }

  record(event: AuditEvent): void {
    const { logger, auditLogger } = this.#options
    // A cluster that never had credentials cannot name its callers, so its events are ordinary log lines.
    const isOrdinary = this.#destination?.isWanted() === false
    const safe = withoutSecrets(event)
    ;(isOrdinary ? logger : auditLogger).info({ audit: true, ...safe }, sentenceOf(safe))
    this.#store(safe)
  }

  recordRefusal(event: AuditEvent): void {
    const right = event.scope?.split(/[: ]/, 1)[0]
    if (right !== undefined) this.refusalCounts.set(right, (this.refusalCounts.get(right) ?? 0) + 1)
    if (!this.#isStopped) this.#refusals.add({ ...event, target: shorten(event.target) })
  }

  /** For an event that is in the broker's log already. */
  recordLogged(event: AuditEvent): void {
    this.#store(withoutSecrets(event))
  }

  /** Summarizes the refusals so far, and waits briefly for the topic. Never rejects. */
  flush(): Promise<void> {
    this.#refusals.close()
    return this.#writer.flush(FLUSH_MS)
  }

  stop(): void {
    if (this.#isStopped) return
    this.#isStopped = true
    this.#refusals.close()
    this.#writer.stop()
    const count = this.bufferedCount
    if (count > 0 && this.#destination?.isWanted() === true)
      this.#options.logger.warn(
        { count },
        'The last audit events may be missing from the audit topic. They are in this log.',
      )
  }

  #store(event: AuditEvent): void {
    const { broker, wallMs } = this.#options
    this.#writer.add(JSON.stringify({ time: new Date(wallMs()).toISOString(), broker, ...event }))
  }
}

function withoutSecrets(event: AuditEvent): AuditEvent {
  const clean = (name: string, value: unknown) => {
    if (SECRET_NAMES.includes(name)) return HIDDEN
    return typeof value === 'string' ? shorten(value) : value
  }
  return JSON.parse(redact(JSON.stringify(event, clean))) as AuditEvent
}

function shorten(text: string): string {
  return text.slice(0, TEXT_LENGTH_MAX)
}

function sentenceOf({ event, outcome, count }: AuditEvent): string {
  if (count !== undefined) return `Audit: ${event} was refused again.`
  return `Audit: ${event} ${{ done: 'succeeded', refused: 'was refused', failed: 'failed' }[outcome]}.`
}
