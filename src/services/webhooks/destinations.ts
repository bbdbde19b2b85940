import { lookup, Resolver } from 'node:dns/promises'
import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import ipaddr from 'ipaddr.js'
import { WorkQueue } from '../../base/pools/work-queue.ts'
import type { Timers } from '../../base/time/clock.ts'
import type { Member } from '../../base/topic.ts'

type Address = ipaddr.IPv4 | ipaddr.IPv6
type Network = readonly [Address, bits: number]

const LOOPBACK = ['127.0.0.0/8', '::1']
const NAT64 = ipaddr.parseCIDR('64:ff9b::/96')
const GLOBAL_IPV6 = ipaddr.parseCIDR('2000::/3')
/** Address ranges that are always forbidden. They include 0.0.0.0 and ::, because a connection to those reaches this machine. */
const NEVER = ['unspecified', 'multicast', 'broadcast']
const DNS = { timeout: 2_000, tries: 2 }
const SYSTEM_WAIT_MS = 5_000
/** How long the addresses of the brokers are remembered, so that they cost no lookups for each request. */
const BROKERS_KEPT_MS = 10_000

/** The rules forbid this destination, so a retry cannot help until someone changes the URL or the settings. */
export class ForbiddenDestination extends Error {}

export interface DestinationOptions {
  readonly clock: Timers
  /** The setting `webhooks.allow`: addresses, networks, and the word `loopback`. */
  readonly allow: readonly string[]
  /** The ports that this broker listens on. Other brokers probably use them too. */
  readonly ownPorts: readonly (number | undefined)[]
  readonly brokers: () => readonly Pick<
    Member,
    'internalHost' | 'internalPort' | 'publicUrl' | 'kafka' | 'kafkaSecond'
  >[]
  /** Tests replace the DNS. */
  readonly resolve?: (host: string, owner: string) => Promise<readonly string[]>
}

/** Decides which addresses a webhook may connect to. */
export class Destinations {
  readonly #options: DestinationOptions
  readonly #allowed: readonly Network[]
  readonly #resolve: NonNullable<DestinationOptions['resolve']>
  #brokers: { readonly atMs: number; readonly networks: Promise<readonly Network[]> } | undefined

  constructor(options: DestinationOptions) {
    this.#options = options
    this.#allowed = options.allow.flatMap((text) => (text === 'loopback' ? LOOPBACK : text)).map(networkIn)
    this.#resolve = options.resolve ?? nameResolver(options.clock)
  }

  /**
   * The permitted addresses of the URL's host. The caller must connect to one of these, because a second lookup could return others. Throws
   * `ForbiddenDestination` if there is none, or the DNS error if the lookup fails.
   */
  async addressesOf(url: URL, owner: string): Promise<string[]> {
    // The URL parser has already turned forms such as 0x7f.1 and 2130706433 into 127.0.0.1.
    const found = await this.#lookUp(url.hostname.replaceAll(/[[\]]/g, ''), owner)
    const isBroker = await this.#brokerTest(portOf(url))
    const problems = found.map((text) => {
      const address = reachedBy(text)
      return isBroker(address) ? 'a port of the brokers themselves' : this.#problem(address, url.protocol)
    })
    const permitted = found.filter((_, index) => problems[index] === undefined)
    if (permitted.length > 0) return permitted
    // The message names no address, or callers could map the internal DNS with it.
    throw new ForbiddenDestination(`${url.host} is ${problems[0]}.`)
  }

  #problem(address: Address, protocol: string): string | undefined {
    const range = address.range()
    if (NEVER.includes(range)) return 'not the address of a receiver'
    if (this.#allowed.some((network) => contains(network, address))) return undefined
    if (range !== 'unicast' || (address.kind() === 'ipv6' && !contains(GLOBAL_IPV6, address)))
      return 'not a public address, and the brokers’ setting webhooks.allow does not list it'
    return protocol === 'https:' ? undefined : 'a public address, so the URL must begin with https://'
  }

  /** Whether a broker listens on this port at an address. */
  async #brokerTest(port: number): Promise<(address: Address) => boolean> {
    const brokers = this.#options.brokers()
    // Collect the brokers' ports. A public URL without a port is ignored: it names a proxy, which may serve receivers too.
    const ports = brokers.flatMap((each) => [
      each.internalPort,
      each.kafka?.port,
      each.kafkaSecond?.port,
      +new URL(each.publicUrl).port,
    ])
    if (![...ports, ...this.#options.ownPorts].includes(port)) return () => false
    const atMs = this.#options.clock.nowMs()
    if (this.#brokers === undefined || atMs > this.#brokers.atMs + BROKERS_KEPT_MS)
      this.#brokers = { atMs, networks: this.#brokerNetworks() }
    const networks = await this.#brokers.networks
    return (address) => networks.some((network) => contains(network, address))
  }

  async #brokerNetworks(): Promise<readonly Network[]> {
    const hosts = [...new Set(this.#options.brokers().map(({ internalHost }) => internalHost))]
    const remote = await Promise.all(hosts.map((host) => this.#lookUp(host, 'brokers').catch(() => [])))
    const local = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address))
    return [...LOOPBACK, ...local, ...remote.flat()].map(networkIn)
  }

  async #lookUp(host: string, owner: string): Promise<readonly string[]> {
    if (isIP(host) !== 0) return [host]
    return /(?:^|\.)localhost\.?$/.test(host) ? ['127.0.0.1', '::1'] : this.#resolve(host, owner)
  }
}

function portOf({ port, protocol }: URL): number {
  return Number(port || (protocol === 'https:' ? 443 : 80))
}

/** The IPv4 address that an IPv4-mapped or NAT64 address stands for, or else the address itself. */
function reachedBy(text: string): Address {
  // ipaddr.js would read the obsolete form ::1.2.3.4 as a mapped address, which it is not.
  const address = ipaddr.process(/^::\d+\./.test(text) ? '::' : text)
  return contains(NAT64, address) ? ipaddr.fromByteArray(address.toByteArray().slice(12)) : address
}

function networkIn(text: string): Network {
  if (text.includes('/')) return ipaddr.parseCIDR(text)
  const address = reachedBy(text)
  return [address, address.kind() === 'ipv4' ? 32 : 128]
}

function contains([start, bits]: Network, address: Address): boolean {
  return address.kind() === start.kind() && address.match(start, bits)
}

/**
 * Resolves names by direct DNS queries. The system resolver is only the fallback, one name at a time, for /etc/hosts and search domains. It
 * blocks a thread that LevelDB and peer lookups need too, for as long as a name server takes.
 */
function nameResolver(clock: Timers): NonNullable<DestinationOptions['resolve']> {
  const unit = 'places for lookups of names'
  const system = new WorkQueue({ name: 'webhook-lookups', unit, capacity: 256, runningMax: 1 })
  let dns: Resolver | undefined
  return async (host, owner) => {
    dns ??= new Resolver(DNS)
    const answers = await Promise.allSettled([dns.resolve4(host), dns.resolve6(host)])
    const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []))
    if (found.length > 0) return found
    const [{ reason }] = answers as unknown as [{ reason?: NodeJS.ErrnoException }]
    if (reason?.code === 'ETIMEOUT') throw reason
    const holder = { group: owner, caller: host, isAdmin: false }
    const wait = { clock, ms: SYSTEM_WAIT_MS, error: () => system.pool.overloaded() }
    return (await system.run(holder, () => lookup(host, { all: true }), wait)).map(({ address }) => address)
  }
}
