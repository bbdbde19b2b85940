import { hash } from 'node:crypto'
import { z } from 'zod'
import { Authenticator, type PresentedCredentials } from '../../access/authenticator.ts'
import type { TokenSpec } from '../../access/derived-claims.ts'
import type { Issuer, IssuerSpec, KeyStatus } from '../../access/issuers.ts'
import { CredentialUse } from '../../access/credential-use.ts'
import { generateKey, hashKey, type Key, type KeyChange, type KeySpec } from '../../access/keys.ts'
import { ownerOf, type Owner, type OwnerRights } from '../../access/owner.ts'
import type { Access, ChangeListener, Propagated } from '../../access/port.ts'
import { ANONYMOUS, type Author, type Identity, type Principal } from '../../access/principal.ts'
import { scramVerifiers } from '../../access/scram.ts'
import { Throttle } from '../../../base/time/throttle.ts'
import type { Clock } from '../../../base/time/clock.ts'
import { SynodError } from '../../../base/errors.ts'
import { checkSource } from '../../access/jwt/check-source.ts'
import { JwtVerifier } from '../../access/jwt/verifier.ts'
import type { Pool } from '../../../base/pools/pool.ts'
import type { Logger } from '../../../base/observability/logger.ts'
import { jsonCodec, type Call } from '../../../replication/routing/call.ts'
import type { BrokerId } from '../../../base/ids.ts'
import { isLoopbackUrl } from '../../../base/loopback.ts'
import type { CommandRequest } from '../machine/commands.ts'
import { StartupGate, type StartupGateOptions } from './startup-gate.ts'
import { TicketService } from './ticket-service.ts'

/** How long a change waits for each broker to apply it. */
const PROPAGATE_MS = 3_000
/** How long a broker has to say when a key was last used. */
const LAST_USED_MS = 1_000

export interface AccessOptions extends StartupGateOptions {
  readonly clock: Clock
  readonly log: Logger
  readonly wallMs: () => number
  readonly clusterSecrets: () => readonly Buffer[]
  /** The broker setting `insecure`, which opens a cluster without keys to all callers. */
  readonly isInsecure: boolean
}

/** Identifies callers from this broker's metadata, and changes keys and issuers through the controller. */
export class AccessService implements Access {
  readonly use: CredentialUse
  readonly #options: AccessOptions
  readonly #authenticator: Authenticator
  readonly #jwts: JwtVerifier
  readonly #tickets: TicketService
  readonly #applied: Call<number, undefined>
  readonly #lastUsed: Call<string, number>
  readonly #listeners = new Set<ChangeListener>()
  /** The listeners that are still acting on a change. */
  readonly #reacting = new Set<Promise<void>>()
  readonly #gate: StartupGate
  /** Throttles the derivation of SCRAM verifiers, which takes about 5 ms per key. */
  readonly #hashing: Throttle
  /** Whether all members have loopback URLs, as of a slot of the metadata. */
  #members = { slot: -1, areLocal: false }

  constructor(options: AccessOptions) {
    this.#options = options
    const { group, calls, clock } = options
    this.#gate = new StartupGate(options)
    this.#hashing = new Throttle(clock)
    this.#tickets = new TicketService(options)
    this.#jwts = new JwtVerifier({
      ...options,
      issuers: () => this.issuers(),
      onWithdrawn: () => this.changed(),
    })
    this.#jwts.followIssuers()
    this.#authenticator = new Authenticator({
      ...options,
      jwts: this.#jwts,
      credentials: () => group.metadata.access,
      openTo: () => this.#openTo(),
    })
    this.use = new CredentialUse(clock, options.wallMs)
    group.events.on('change', ({ kind }) => {
      // Broker changes affect rights too: a cluster without keys requires credentials once other machines can reach one of its brokers.
      if (kind === 'access-changed' || kind === 'broker-changed') this.changed()
    })
    this.#lastUsed = calls.define({
      name: 'keyLastUsed',
      request: jsonCodec(z.string()),
      reply: jsonCodec(z.number()),
      effect: 'read-only',
      run: (id) => this.use.lastUsedAtMs(id) ?? 0,
    })
    this.#applied = calls.define({
      name: 'applied',
      request: jsonCodec(z.int().min(0)),
      effect: 'read-only',
      run: async (slot, { timeoutMs }) => {
        await group.reached(slot, timeoutMs)
        if (this.#reacting.size > 0) await Promise.all(this.#reacting)
        // Flush before confirming, or a crash could make this broker forget a revocation that it has confirmed.
        await group.replica.flushed({ clock, ms: timeoutMs, error: notStored })
        return undefined
      },
    })
  }

  /** Call this once the broker has applied every change from before its start. */
  caughtUp(): void {
    this.#gate.caughtUp()
  }

  stop(): void {
    this.#jwts.stop()
    this.use.stop()
  }

  /** Call this when the keys, issuers, members or cluster secrets have changed, and with them possibly the rights of callers. */
  changed({ hasNewSecrets = false } = {}): void {
    this.#jwts.followIssuers()
    this.use.retain((id) => this.key(id) !== undefined)
    for (const listener of this.#listeners) {
      const reaction = listener(hasNewSecrets)
      if (reaction === undefined) continue
      this.#reacting.add(reaction)
      void reaction.then(() => this.#reacting.delete(reaction))
    }
  }

  get pools(): Pool[] {
    return [this.#jwts.checks.pool, this.#tickets.store.bytes]
  }

  onChange(listener: ChangeListener): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  identify(caller: PresentedCredentials): Principal | Promise<Principal> {
    try {
      const found =
        this.#gate
          .pass()
          ?.then(() => this.#identifyNow(caller))
          .catch((error: unknown) => this.#gate.rethrow(error)) ?? this.#identifyNow(caller)
      if (!(found instanceof Promise)) return this.use.accepted(found)
      found.then(
        (principal) => this.use.accepted(principal),
        (error: unknown) => this.use.rejected(caller, error),
      )
      return found
    } catch (error) {
      this.use.rejected(caller, error)
      throw error
    }
  }

  #identifyNow(caller: PresentedCredentials): Principal | Promise<Principal> {
    const ticket = caller.authorization === undefined ? caller.ticket : undefined
    if (ticket === undefined) return this.#authenticator.identify(caller)
    return this.#tickets.redeem(ticket).then((identity) => this.#authenticator.resolve(identity))
  }

  resolve(identity: Identity): Principal {
    return this.#authenticator.resolve(identity)
  }

  ownerOf(principal: Principal): Owner {
    return ownerOf(principal, this.issuers())
  }

  rightsOf(owner: Owner): OwnerRights | string {
    return this.#authenticator.rightsOf(owner)
  }

  createToken(principal: Principal, spec: TokenSpec): ReturnType<Access['createToken']> {
    return this.#authenticator.createToken(principal, spec)
  }

  createLogin(principal: Principal): ReturnType<Access['createLogin']> {
    return this.#authenticator.createLogin(principal)
  }

  createTicket(principal: Principal, origin: string | undefined): string {
    return this.#tickets.create(principal, origin)
  }

  partitionsCreatedBy({ id }: Principal): number {
    return this.#options.group.metadata.partitionsCreatedBy(id)
  }

  keys(): readonly Key[] {
    const { access } = this.#options.group.metadata
    return [access.key(ANONYMOUS)!, ...access.keys().filter(({ id }) => id !== ANONYMOUS)]
  }

  key(id: string): Key | undefined {
    return this.#options.group.metadata.access.key(id)
  }

  noteUse(id: string): void {
    this.use.used(id)
  }

  async lastUsedAtMs(id: string): Promise<number | undefined> {
    const { group, calls } = this.#options
    const brokers = group.metadata.brokers().map((broker) => broker.id)
    const times = await calls.askAll(brokers, this.#lastUsed, id, { timeoutMs: LAST_USED_MS })
    return Math.max(0, ...times.values()) || undefined
  }

  async createApiKey(spec: KeySpec, by: Author): Promise<Propagated<Key> & { readonly text: string }> {
    const { id, text } = generateKey()
    const { wallMs } = this.#options
    const scram = await this.#hashing.run(() => scramVerifiers(id, text))
    const key = { id, hash: hashKey(text), scram, ...spec, createdAtMs: Math.floor(wallMs()) }
    return { ...(await this.#changeKey({ kind: 'createApiKey', key, by })), text }
  }

  alterApiKey(
    id: string,
    change: KeyChange,
    ifRevision: number | undefined,
    by: Author,
  ): Promise<Propagated<Key>> {
    return this.#changeKey({ kind: 'alterApiKey', id, change, ifRevision, by })
  }

  revokeApiKey(id: string, ifRevision: number | undefined, by: Author): Promise<Propagated<Key>> {
    return this.#changeKey({ kind: 'revokeApiKey', id, ifRevision, by })
  }

  async currentKeys(): Promise<readonly Key[]> {
    await this.#options.controller.catchUp()
    return this.keys()
  }

  async restoreApiKeys(
    keys: readonly Omit<Key, 'revision'>[],
    by: Author,
  ): Promise<Propagated<readonly string[]>> {
    const { keyIds = [], slot } = await this.#options.controller.commit({ kind: 'restoreApiKeys', keys, by })
    return { value: keyIds, brokersBehind: await this.propagate(slot) }
  }

  issuers(): readonly Issuer[] {
    return this.#options.group.metadata.access.issuers()
  }

  keyStatus(issuerName: string): KeyStatus | undefined {
    return this.#jwts.keyStatus(issuerName)
  }

  async checkIssuer(name: string, given: IssuerSpec): Promise<IssuerSpec> {
    const before = this.issuers()
      .filter((each) => each.kind === 'jwt')
      .find((each) => each.name === name)
    return given.kind === 'jwt' ? checkSource(given, before) : given
  }

  async putIssuer(
    name: string,
    given: IssuerSpec,
    ifVersion: string | undefined,
    by: Author,
    onlyCreates?: boolean,
  ): ReturnType<Access['putIssuer']> {
    const spec = await this.checkIssuer(name, given)
    const version = hash('sha256', JSON.stringify(spec), 'base64url').slice(0, 22)
    return this.#changeIssuer({
      kind: 'putIssuer',
      issuer: { ...spec, name, version },
      ifVersion,
      onlyCreates,
      by,
    })
  }

  deleteIssuer(name: string, ifVersion: string | undefined, by: Author): Promise<Propagated<Issuer>> {
    return this.#changeIssuer({ kind: 'deleteIssuer', name, ifVersion, by })
  }

  async #changeIssuer(request: CommandRequest): ReturnType<Access['putIssuer']> {
    const { issuer, created, slot } = await this.#options.controller.commit(request)
    return { value: issuer!, isNew: created === true, brokersBehind: await this.propagate(slot) }
  }

  async #changeKey(request: CommandRequest): Promise<Propagated<Key>> {
    const { key, slot } = await this.#options.controller.commit(request)
    return { value: key!, brokersBehind: await this.propagate(slot) }
  }

  /** Waits until every live broker has applied `slot`, and returns the brokers that have not confirmed it. */
  async propagate(slot: number): Promise<readonly BrokerId[]> {
    const { group, calls } = this.#options
    const unconfirmed = async (brokers: readonly BrokerId[]) => {
      const confirmed = await calls.askAll(brokers, this.#applied, slot, { timeoutMs: PROPAGATE_MS })
      return brokers.filter((broker) => !confirmed.has(broker))
    }
    // Wait for this broker first, so that its list of the other brokers is up to date.
    const own = await unconfirmed([calls.self])
    const others = new Set([...group.metadata.brokers().map(({ id }) => id), ...group.voters])
    others.delete(calls.self)
    return [...own, ...(await unconfirmed([...others]))].sort((a, b) => a - b)
  }

  #openTo(): 'none' | 'local' | 'all' {
    const { group, isLocal, isInsecure } = this.#options
    if (isInsecure) return 'all'
    const slot = group.metadata.appliedSlot
    if (this.#members.slot !== slot)
      this.#members = {
        slot,
        areLocal: group.metadata.brokers().every(({ publicUrl }) => isLoopbackUrl(publicUrl)),
      }
    return isLocal && this.#members.areLocal ? 'local' : 'none'
  }
}

function notStored(): SynodError {
  return new SynodError('replica-behind', 'This broker has not stored the change yet.')
}
