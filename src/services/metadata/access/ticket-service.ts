import { z } from 'zod'
import type { PresentedCredentials } from '../../access/authenticator.ts'
import type { Identity, Principal } from '../../access/principal.ts'
import { badTicket, locateTicket, TicketStore, type TicketContent } from '../../access/tickets.ts'
import { jsonCodec, type Call } from '../../../replication/routing/call.ts'
import type { CallTable } from '../../../replication/routing/call-table.ts'
import type { Timers } from '../../../base/time/clock.ts'
import { CONTROLLER_GROUP } from '../../../base/ids.ts'

const REDEEM_MS = 3_000

export interface TicketOptions {
  readonly calls: CallTable
  readonly clock: Timers
}

/** Makes a ticket work at any broker, and only once, without a write: the broker that created it redeems it. */
export class TicketService {
  readonly #options: TicketOptions
  readonly store: TicketStore
  readonly #redeem: Call<string, TicketContent | undefined>

  constructor(options: TicketOptions) {
    this.#options = options
    this.store = new TicketStore(options.calls.self, () => options.clock.nowMs())
    this.#redeem = options.calls.define({
      name: 'redeemTicket',
      request: jsonCodec(z.string()),
      effect: 'not-idempotent',
      run: (digest) => this.store.take(digest),
    })
  }

  create(principal: Principal, origin: string | undefined): string {
    return this.store.create(principal, origin)
  }

  /** Uses up the ticket at the broker that created it, and returns its identity. Errors: 'unauthenticated'. */
  async redeem({ text, isFrom }: NonNullable<PresentedCredentials['ticket']>): Promise<Identity> {
    const { calls } = this.#options
    const { broker, digest } = locateTicket(text)
    const lost = (): never => {
      throw badTicket(`Broker ${broker} keeps this ticket, but cannot be reached.`)
    }
    if (!calls.routes.reaches(broker)) lost()
    const context = { group: CONTROLLER_GROUP, timeoutMs: REDEEM_MS }
    const content = await calls.at(broker, this.#redeem, digest, context).catch(lost)
    if (content === undefined) throw badTicket('The ticket was already used, or has expired.')
    if (isFrom(content.origin)) return content.identity
    throw badTicket(
      content.origin === undefined
        ? 'The ticket is for a program, because it was requested without `origin`, but a web page has used it.'
        : `The ticket is only for pages of ${content.origin}.`,
    )
  }
}
