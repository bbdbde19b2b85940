import { z } from 'zod'
import { PeerLost, PeerUnreachable, type PeerRequest } from '../transport/transport.ts'
import type { Holder } from '../../base/pools/holder.ts'
import { brokerId, type BrokerId } from '../../base/ids.ts'
import { decodeBody, encodeBody, type Codec } from './call.ts'
import type { CallRoute } from './routes.ts'

/** The request kind that asks its receiver to forward a call to another broker. */
export const RELAY = 'relay'

const HEAD = z.object({
  to: z.number().transform(brokerId),
  relays: z.array(z.number().transform(brokerId)).max(1),
  kind: z.string(),
  holder: z.object({ group: z.string(), caller: z.string(), isAdmin: z.boolean() }),
})

const ENVELOPE: Codec<CallRoute & Omit<PeerRequest, 'group'> & { readonly holder: Holder }> = {
  encode: ({ body, ...head }) => [head, body],
  decode: (head, body) => ({ ...HEAD.parse(head), body }),
}

/** A relay's reply: the target's reply, or a transport failure on the way there. The target's own errors travel as SynodErrors. */
const OUTCOME: Codec<{ readonly failure: 'unreachable' | 'lost' | null; readonly body: Uint8Array }> = {
  encode: ({ failure, body }) => [failure, body],
  decode: (failure, body) => ({ failure: z.enum(['unreachable', 'lost']).nullable().parse(failure), body }),
}

/**
 * Sends a request to the first relay of its route. Like the transport, it rejects with PeerUnreachable only if the
 * request certainly did not reach its target, and with PeerLost if any link may have lost it or its reply.
 */
export async function sendRelayed(
  { to, relays: [first, ...relays] }: CallRoute,
  holder: Holder,
  { kind, group, body }: PeerRequest,
  send: (relay: BrokerId, request: PeerRequest) => Promise<Uint8Array>,
): Promise<Uint8Array> {
  const envelope = encodeBody(ENVELOPE, { to, relays, holder, kind, body })
  const outcome = outcomeOf(await send(first!, { kind: RELAY, group, body: envelope }))
  if (outcome.failure === null) return outcome.body
  throw outcome.failure === 'unreachable'
    ? new PeerUnreachable(`Broker ${first} cannot reach broker ${to} either.`)
    : new PeerLost(`Broker ${first} got no reply from broker ${to}.`)
}

function outcomeOf(reply: Uint8Array) {
  try {
    return decodeBody(OUTCOME, reply).value
  } catch (cause) {
    throw new PeerLost('The reply of a relay is malformed.', { cause })
  }
}

/** Passes a request on without reading it. It never retries, because only the sender knows whether that is safe. */
export async function relayRequest(
  { group, body: envelope }: PeerRequest,
  send: (route: CallRoute, holder: Holder, request: PeerRequest) => Promise<Uint8Array>,
): Promise<Uint8Array> {
  const { to, relays, holder, kind, body } = decodeBody(ENVELOPE, envelope).value
  try {
    return encodeBody(OUTCOME, {
      failure: null,
      body: await send({ to, relays }, holder, { kind, group, body }),
    })
  } catch (error) {
    if (!(error instanceof PeerUnreachable || error instanceof PeerLost)) throw error
    const failure = error instanceof PeerUnreachable ? 'unreachable' : 'lost'
    return encodeBody(OUTCOME, { failure, body: new Uint8Array() })
  }
}
