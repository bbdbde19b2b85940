import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import type { BrokerId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { HEADER, headerText, PROTOCOL_VERSIONS, RequestProblem } from '../http-messages.ts'
import type { KeyRing } from '../key-ring.ts'
import type { LaneName } from '../limits.ts'
import type { HttpHeaders } from '../sockets.ts'
import type { PeerAddress } from '../transport.ts'

export const LANE_PATH = '/internal/v1/paxos/stream'

/** The problem title that reports a duplicate broker id. */
export const SAME_BROKER_ID = 'Same broker id'

/** A filler header that makes a handshake larger than a jumbo frame, so that it fails on a link that drops large packets. */
const PADDING = { 'synod-padding': '0'.repeat(9_000) }

/**
 * Headers for both halves of a handshake. With them, a lane for records opens only if large packets pass. Heartbeats
 * alone would not reveal a wrong MTU.
 */
export function paddingOf(lane: LaneName): Record<string, string> {
  return lane === 'ctl' ? {} : PADDING
}

/** The dialer's half of the handshake. */
export interface Opening {
  readonly lane: LaneName
  readonly clusterId: string
  readonly from: BrokerId
  readonly to: BrokerId
  readonly bootId: string
  readonly nonce: string
}

/** The listener's half of the handshake. */
export interface Acceptance {
  /** The agreed version of the protocol. */
  readonly version: number
  readonly bootId: string
  readonly nonce: string
}

export interface SessionKeys {
  /** `forward` authenticates data from the connecting broker, and `backward` data from the listening one. */
  readonly forward: KeyRing
  readonly backward: KeyRing
}

/**
 * The HMAC with which the connecting broker proves that it has the cluster secret. It covers only that broker's own fields and could be
 * replayed, so the listener also requires an empty first batch of frames. That batch is authenticated with a session key that depends on
 * the listener's nonce.
 */
export function openingProof(key: Buffer, opening: Opening): string {
  return prove(key, 'open', [...openingFacts(opening)])
}

export function acceptanceProof(key: Buffer, opening: Opening, acceptance: Acceptance): string {
  return prove(
    key,
    'accept',
    [...openingFacts(opening), acceptance.bootId, acceptance.nonce],
    acceptance.version,
  )
}

export function sessionKeys(keys: KeyRing, opening: Opening, acceptance: Acceptance): SessionKeys {
  const facts = [...openingFacts(opening), acceptance.bootId, acceptance.nonce]
  return {
    forward: keys.derive((key) => Buffer.from(prove(key, 'forward', facts, acceptance.version), 'hex')),
    backward: keys.derive((key) => Buffer.from(prove(key, 'backward', facts, acceptance.version), 'hex')),
  }
}

/** Returns the highest version that both this broker and the dialer speak. Throws RequestProblem 400 if there is none. */
export function agreeOnVersion(headers: HttpHeaders): number {
  const { min, max } = PROTOCOL_VERSIONS
  const theirMin = Number(headerText(headers, HEADER.VERSION) ?? 0)
  const theirMax = Number(headerText(headers, HEADER.VERSION_MAX) ?? theirMin)
  const version = Math.min(max, theirMax)
  if (Number.isInteger(version) && version >= Math.max(min, theirMin)) return version
  // Both brokers may log this message, so it avoids "this broker".
  const detail = `Broker protocol versions ${min} to ${max} are incompatible with versions ${theirMin} to ${theirMax}: upgrade one minor version at a time.`
  throw new RequestProblem(400, 'Unsupported protocol version', detail)
}

export function notAuthenticated(): RequestProblem {
  return new RequestProblem(401, 'Not authenticated', 'The proof of the cluster secret is invalid.')
}

/** The protocol version in HMACs that are sent before a version is agreed. It never changes, so any two brokers can check them. */
const FIRST_VERSION = 4

/** HMAC-SHA256 in hex. The input is JSON, so that different lists never produce the same bytes. */
export function prove(
  key: Buffer,
  purpose: string,
  facts: readonly (string | number)[],
  version = FIRST_VERSION,
): string {
  return createHmac('sha256', key)
    .update(JSON.stringify([`synod/${version}/${purpose}`, ...facts]))
    .digest('hex')
}

/** Whether any accepted key produces the given proof. */
export function isProven(
  given: string | undefined,
  keys: KeyRing,
  proofOf: (key: Buffer) => string,
): boolean {
  return keys.accepted.some((key) => sameProof(given, proofOf(key)))
}

/** Compares in constant time. Returns false for a missing or malformed proof. */
function sameProof(given: string | undefined, expected: string): boolean {
  invariant(/^[0-9a-f]{64}$/.test(expected), 'A proof is 64 hex digits.')
  if (given === undefined || !/^[0-9a-f]{64}$/.test(given)) return false
  return timingSafeEqual(Buffer.from(given, 'hex'), Buffer.from(expected, 'hex'))
}

export function freshNonce(): string {
  return randomBytes(16).toString('hex')
}

export function isNonce(value: string | undefined): value is string {
  return value !== undefined && /^[0-9a-f]{32}$/.test(value)
}

function openingFacts(opening: Opening): (string | number)[] {
  return [opening.lane, opening.clusterId, opening.from, opening.to, opening.bootId, opening.nonce]
}

/** The header in which the dialer announces its own host and port, with a proof that binds them to this handshake. */
export function addressHeader(
  key: Buffer,
  opening: Opening,
  address: PeerAddress | undefined,
): Record<string, string> {
  if (address === undefined) return {}
  const parts = [encodeURIComponent(address.host), String(address.port)]
  return { [HEADER.ADDRESS]: [...parts, addressProof(key, opening, parts)].join(' ') }
}

/** The address that the connecting broker announces. Undefined if the header is missing or its HMAC is wrong. */
export function announcedAddress(
  keys: KeyRing,
  opening: Opening,
  headers: HttpHeaders,
): PeerAddress | undefined {
  const [host = '', port = '', proof] = String(headers[HEADER.ADDRESS]).split(' ')
  if (!isProven(proof, keys, (key) => addressProof(key, opening, [host, port]))) return undefined
  return { host: decodeURIComponent(host), port: Number(port) }
}

function addressProof(key: Buffer, { from, nonce }: Opening, parts: readonly string[]): string {
  return prove(key, 'address', [from, nonce, ...parts])
}
