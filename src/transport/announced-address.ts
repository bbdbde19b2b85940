import type { IncomingHttpHeaders } from 'node:http'
import { HEADER, prove, sameProof, type Opening } from './lanes/lane-handshake.ts'
import type { PeerAddress } from './transport.ts'

/** The header in which the dialer announces its own host and port, with a proof that binds them to this handshake. */
export function addressHeader(
  key: Buffer,
  opening: Opening,
  address: PeerAddress | undefined,
): Record<string, string> {
  if (address === undefined) return {}
  const parts = [encodeURIComponent(address.host), String(address.port)]
  return { [HEADER.ADDRESS]: [...parts, proofOf(key, opening, parts)].join(' ') }
}

/** Undefined when the header is missing or its proof is wrong. */
export function announcedAddress(
  key: Buffer,
  opening: Opening,
  headers: IncomingHttpHeaders,
): PeerAddress | undefined {
  const [host = '', port = '', proof] = String(headers[HEADER.ADDRESS]).split(' ')
  if (!sameProof(proof, proofOf(key, opening, [host, port]))) return undefined
  return { host: decodeURIComponent(host), port: Number(port) }
}

function proofOf(key: Buffer, { from, nonce }: Opening, parts: readonly string[]): string {
  return prove(key, 'address', [from, nonce, ...parts])
}
