export const ANONYMOUS_GROUP = 'anonymous'

/** The caller that a pool charges for the resources of a request or a connection. */
export interface Holder {
  /** The caller's API key or issuer, or one name for all anonymous callers. Pools compare these first, as each can have many callers. */
  readonly group: string
  /** Tells apart the callers that share one API key or issuer: the subject of the credentials, or else the client's network. */
  readonly caller: string
  /** Administrators have reserved capacity in each pool. */
  readonly isAdmin: boolean
  /** Charges the caller's rate limit for bytes that come from the archive. Functions do not travel to other brokers. */
  readonly payForDownload?: (bytes: number) => void
  /** Set for a change that could undo a later one. Throws if the client has given it up (docs/internals/late-requests.md). */
  readonly checkAwaited?: (() => void) | undefined
}

/** The holder for an unauthenticated caller, of which only the address is known. */
export function anonymousHolder(address: string): Holder {
  return { group: ANONYMOUS_GROUP, caller: networkOf(address), isAdmin: false }
}

/** The name under which a caller is queued for round-robin. All callers of a key or issuer share one, as their number is unbounded. */
export function turnOf({ group, caller }: Holder): string {
  return group === ANONYMOUS_GROUP ? caller : group
}

/** Strips the prefix of an IPv4-mapped address. A listener on `::` reports IPv4 clients as ::ffff:10.0.0.1. */
export function plainAddress(address: string): string {
  const mapped = '::ffff:'
  return address.startsWith(mapped) && address.includes('.') ? address.slice(mapped.length) : address
}

/** Identifies a client by its IPv4 address or its IPv6 /64 network, within which it could use a new address for each request. */
export function networkOf(address: string): string {
  if (!address.includes(':')) return address
  const [head = [], tail = []] = address.split('::').map((part) => (part === '' ? [] : part.split(':')))
  const groups = [...head, ...Array<string>(Math.max(0, 8 - head.length - tail.length)).fill('0'), ...tail]
  return `${groups
    .slice(0, 4)
    .map((group) => Number.parseInt(group, 16).toString(16))
    .join(':')}::/64`
}
