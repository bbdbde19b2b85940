import type { ProduceParts } from '../../records/append.ts'
import type { ByteBudget } from '../../server/byte-budget.ts'
import type { GatewayContext } from '../../server/context.ts'

/** What all sessions of a broker share. */
export interface SessionParts {
  readonly gateway: GatewayContext
  readonly produce: ProduceParts
  /** What produces hold until they are stored. */
  readonly budget: ByteBudget
  /** What messages hold until they have ended. */
  readonly unfinished: ByteBudget
  /** A frame of a client. */
  readonly frameBytesMax: number
}
