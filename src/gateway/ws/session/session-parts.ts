import type { ProduceParts } from '../../records/append.ts'
import type { ByteBudget } from '../../server/byte-budget.ts'
import type { GatewayContext } from '../../server/context.ts'

/** State that all sessions of a broker share. */
export interface SessionParts {
  readonly gateway: GatewayContext
  readonly produce: ProduceParts
  /** For produce frames that are not yet stored. */
  readonly budget: ByteBudget
  /** For partially received messages. */
  readonly unfinished: ByteBudget
  /** The largest frame that a client may send. */
  readonly frameBytesMax: number
}
