import { BlockList, isIP } from 'node:net'

import { plainAddress } from '../../../base/pools/holder.ts'
import type { RequestHead } from './request.ts'

/** The size of the cache of which addresses are trusted proxies. Each uncached `BlockList.check` takes about a microsecond. */
const VERDICTS_MAX = 10_000

/** Finds the address of a request's client, for the audit log and the limits of anonymous callers. It grants no rights. */
export class ClientAddresses {
  readonly #proxies = new BlockList()
  readonly #hasProxies: boolean
  readonly #verdicts = new Map<string, boolean>()

  /** `trustedProxies` are valid addresses and networks, such as 10.0.0.0/8. */
  constructor(trustedProxies: readonly string[]) {
    this.#hasProxies = trustedProxies.length > 0
    for (const proxy of trustedProxies) {
      const [address = '', bits] = proxy.split('/')
      if (bits === undefined) this.#proxies.addAddress(address, familyOf(address))
      else this.#proxies.addSubnet(address, Number(bits), familyOf(address))
    }
  }

  /**
   * The client's address: the last entry of X-Forwarded-For that is not a trusted proxy, or the peer itself if that is not trusted. Each
   * proxy appends its own client's address, so earlier entries may be forged.
   */
  of({ socket, headers }: RequestHead): string {
    let address = plainAddress(socket.remoteAddress ?? '')
    const forwarded = this.#hasProxies ? headers['x-forwarded-for'] : undefined
    if (typeof forwarded !== 'string') return address
    for (const hop of forwarded.split(',').reverse()) {
      if (!this.#isTrusted(address)) break
      const earlier = plainAddress(withoutPort(hop.trim()))
      if (isIP(earlier) === 0 || earlier.includes('%')) break
      address = earlier
    }
    return address
  }

  /** The socket's remote address. Empty if the client reset the connection before the broker read the address. */
  peerOf({ socket }: RequestHead): string {
    return plainAddress(socket.remoteAddress ?? '')
  }

  #isTrusted(address: string): boolean {
    let verdict = this.#verdicts.get(address)
    if (verdict !== undefined) return verdict
    if (this.#verdicts.size >= VERDICTS_MAX) this.#verdicts.clear()
    verdict = this.#proxies.check(address, familyOf(address))
    this.#verdicts.set(address, verdict)
    return verdict
  }
}

export function withoutPort(address: string): string {
  return /^\[(.*)\]|^([\d.]+):\d+$/.exec(address)?.slice(1).join('') ?? address
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return address.includes(':') ? 'ipv6' : 'ipv4'
}
