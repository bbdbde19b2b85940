import { hash, randomBytes } from 'node:crypto'
import { SynodError } from '../../base/errors.ts'
import { Pool, type Claim } from '../../base/pools/pool.ts'
import { brokerId, type BrokerId } from '../../base/ids.ts'
import { holderOf, type Identity, type Principal } from './principal.ts'

export const TICKET_LIFETIME_MS = 30_000
/** A ticket is its prefix, the broker that keeps it, and 256 random bits. */
export const TICKET_TEXT = /synod_ticket_([1-9]\d{0,4})_[\w-]{43}/
/** The memory of all tickets at one broker. */
const TICKET_BYTES_MAX = 16 * 1024 * 1024
/** The memory of an entry, besides its content. */
const ENTRY_BYTES = 600

export interface TicketContent {
  readonly identity: Identity
  /** The only origin that may use the ticket. Undefined if the client is not a web page. */
  readonly origin?: string | undefined
}

interface Entry {
  /** The content as JSON, whose size is known. */
  readonly json: string
  readonly claim: Claim
  readonly expiresAtMs: number
}

/**
 * The unused tickets that this broker has created, by their hash. When full, it drops the oldest ticket of the caller that uses the most
 * memory. A ticket is normally used at once, so that harms far fewer clients than rejecting new tickets would.
 */
export class TicketStore {
  readonly bytes = new Pool({
    name: 'tickets',
    unit: 'bytes for unused tickets',
    capacity: TICKET_BYTES_MAX,
    loser: 'oldest',
  })
  readonly #broker: BrokerId
  readonly #nowMs: () => number
  /** Oldest first. */
  readonly #entries = new Map<string, Entry>()

  constructor(broker: BrokerId, nowMs: () => number) {
    this.#broker = broker
    this.#nowMs = nowMs
  }

  create(principal: Principal, origin: string | undefined): string {
    const text = `synod_ticket_${this.#broker}_${randomBytes(32).toString('base64url')}`
    const json = JSON.stringify({ identity: principal.identity, origin } satisfies TicketContent)
    const [digest, nowMs] = [digestOf(text), this.#nowMs()]
    const claim = this.bytes.take(holderOf(principal, ''), ENTRY_BYTES + json.length, () =>
      this.#delete(digest),
    )
    this.#entries.set(digest, { json, claim, expiresAtMs: nowMs + TICKET_LIFETIME_MS })
    for (const [oldest, { expiresAtMs }] of this.#entries) {
      if (expiresAtMs > nowMs) break
      this.#delete(oldest)
    }
    return text
  }

  /** Deletes the ticket before it returns, so only one of any number of callers gets it. */
  take(digest: string): TicketContent | undefined {
    const entry = this.#delete(digest)
    if (entry === undefined || entry.expiresAtMs <= this.#nowMs()) return undefined
    return JSON.parse(entry.json) as TicketContent
  }

  #delete(digest: string): Entry | undefined {
    const entry = this.#entries.get(digest)
    if (entry === undefined) return undefined
    this.#entries.delete(digest)
    entry.claim.release()
    return entry
  }
}

/** Where a ticket is kept, and under which name. Errors: 'unauthenticated'. */
export function locateTicket(text: string): { readonly broker: BrokerId; readonly digest: string } {
  const [whole, broker] = TICKET_TEXT.exec(text) ?? []
  if (whole !== text || Number(broker) > 0xffff) throw badTicket('The ticket is incomplete or mistyped.')
  return { broker: brokerId(Number(broker)), digest: digestOf(text) }
}

export function badTicket(detail: string): SynodError {
  return new SynodError('unauthenticated', detail, {
    hint: `Get a new one from POST /v1/tickets. A ticket works once, within ${TICKET_LIFETIME_MS / 1_000} s.`,
  })
}

function digestOf(text: string): string {
  return hash('sha256', text, 'base64url')
}
