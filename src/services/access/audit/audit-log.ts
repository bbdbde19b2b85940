import { hash } from 'node:crypto'
import type { Logger } from '../../../base/observability/logger.ts'
import type { Timers } from '../../../base/time/clock.ts'
import type { BrokerId } from '../../../base/ids.ts'
import { HIDDEN, redact, SECRET_NAMES } from '../../../base/redact.ts'
import type { Audit, AuditEvent } from './events.ts'
import { RefusalWindow } from './refusal-window.ts'
import { TopicWriter, type AuditDestination } from './topic-writer.ts'

/** How long a stopping broker waits for the audit topic. */
const FLUSH_MS = 1_500
/** The longest string in the event of a refused request, as clients cannot trim the audit topic. Every valid URL path fits. */
const TEXT_LENGTH_MAX = 600
/** Control and format characters, which could manipulate a reader's terminal or reorder what it shows. */
const INVISIBLE = /[\p{Cc}\p{Cf}]/gu
/** Dropped events are counted separately for this many principals, and together for all others. */
const LOSERS_MAX = 100

export interface AuditLogOptions {
  readonly broker: BrokerId
  readonly clock: Timers
  readonly wallMs: () => number
  readonly newId: () => string
  readonly logger: Logger
  /** A logger that writes regardless of `logLevel`. */
  readonly auditLogger: Logger
}

/** Writes each event to the broker's log at once, and to the audit topic in the background. */
export class AuditLog implements Audit {
  /** The number of refusals, by the first missing right. */
  readonly refusalCounts = new Map<string, number>()
  readonly #options: AuditLogOptions
  readonly #refusals: RefusalWindow
  readonly #writer: TopicWriter
  /** The number of events dropped from the full buffer, by principal. Kept until these counts are written to the topic. */
  readonly #losses = new Map<string | undefined, number>()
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
    this.#writer = new TopicWriter({ clock, newId, onLoss, onStuck, onCapacity: () => this.#recordLosses() })
  }

  /** The number of events that were dropped instead of being written to the audit topic. */
  get lostCount(): number {
    return this.#writer.lostCount
  }

  /** The number of buffered events that have yet to be written to the audit topic. */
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

  /** Like `record`, for an event that is already in the broker's log. */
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
    const json = JSON.stringify({ time: new Date(wallMs()).toISOString(), broker, ...event })
    if (this.#writer.add(json, { isMinor: !mayHaveEffect(event) })) return
    const isNamed = this.#losses.size < LOSERS_MAX || this.#losses.has(event.principal)
    const principal = isNamed ? event.principal : undefined
    this.#losses.set(principal, (this.#losses.get(principal) ?? 0) + 1)
  }

  /** Writes an 'events-lost' event for each principal with dropped events, so that readers know to look in this broker's log. */
  #recordLosses(): void {
    const losses = [...this.#losses]
    this.#losses.clear()
    for (const [principal, count] of losses)
      this.#store({ event: 'events-lost', outcome: 'done', target: '*', principal, count })
  }
}

function mayHaveEffect({ outcome, code }: AuditEvent): boolean {
  return outcome === 'done' || code === 'outcome-unknown' || code === 'internal'
}

/**
 * Redacts secrets and shortens long strings. If the request may have taken effect, the strings in `changes` keep their full length. Only
 * top-level fields of `changes` are hidden by name, because nested names, such as those of JWT claims, are chosen by callers.
 */
function withoutSecrets(event: AuditEvent): AuditEvent {
  const isWhole = mayHaveEffect(event)
  function clean(this: unknown, name: string, value: unknown): unknown {
    if (this === event.changes && SECRET_NAMES.includes(name)) return HIDDEN
    if (typeof value !== 'string') return value
    return (isWhole && this !== event ? value : shorten(value)).replaceAll(INVISIBLE, codeOf)
  }
  const safe = JSON.parse(redact(JSON.stringify(event, clean))) as AuditEvent
  const altered = (['principal', 'target'] as const).filter((name) => safe[name] !== event[name])
  if (altered.length === 0) return safe
  return {
    ...safe,
    hashes: Object.fromEntries(altered.map((name) => [name, hash('sha256', event[name]!).slice(0, 16)])),
  }
}

function codeOf(character: string): string {
  return `<U+${character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}>`
}

function shorten(text: string): string {
  return text.slice(0, TEXT_LENGTH_MAX)
}

function sentenceOf({ event, outcome, count }: AuditEvent): string {
  if (count !== undefined) return `Audit: ${event} was refused again.`
  return `Audit: ${event} ${{ done: 'succeeded', refused: 'was refused', failed: 'failed' }[outcome]}.`
}
