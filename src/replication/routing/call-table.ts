import { SynodError } from '../../base/errors.ts'
import type { Timers } from '../../base/time/clock.ts'
import { PeerLost, PeerUnreachable, type PeerRequest, type Transport } from '../transport/transport.ts'
import { CONTROLLER_GROUP, type BrokerId, type GroupId } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import type { Placements } from '../hosting/group-kind.ts'
import {
  decodeBody,
  encodeBody,
  jsonCodec,
  type Call,
  type CallContext,
  type CallDefinition,
} from './call.ts'
import { LinkShares } from './link-shares.ts'
import { relayRequest, RELAY, sendRelayed } from './relay.ts'
import { Routes, type CallRoute } from './routes.ts'
import { StartDeadlines } from './start-deadlines.ts'

/** Without a group, the call is about the whole broker. */
type AskContext = Omit<CallContext, 'group'> & { readonly group?: GroupId }

/** All calls that this broker can make and serve. It runs a call at a given broker; `Router` chooses the broker. */
export class CallTable {
  readonly self: BrokerId
  readonly routes: Routes
  readonly shares = new LinkShares()
  readonly #transport: Pick<Transport, 'request'>
  readonly #metadata: Pick<Placements, 'partition'>
  readonly #calls = new Map<string, Call<unknown, unknown>>()
  readonly #deadlines: StartDeadlines
  readonly #readClock: Call<null, number>

  constructor(
    self: BrokerId,
    transport: Pick<Transport, 'request'>,
    metadata: Pick<Placements, 'partition'>,
    clock: Timers,
  ) {
    this.self = self
    this.routes = new Routes(self)
    this.#transport = transport
    this.#metadata = metadata
    this.#deadlines = new StartDeadlines(clock)
    this.#readClock = this.define({
      name: 'clock',
      effect: 'read-only',
      run: () => Math.floor(clock.nowMs()),
    })
  }

  /** Serves the call to other brokers from now on, and returns it for use with `at` and `Router.atLeader`. */
  define<Request, Reply>(definition: CallDefinition<Request, Reply>): Call<Request, Reply> {
    const { request = jsonCodec<Request>(), reply = jsonCodec<Reply>(), effect } = definition
    const call = { ...definition, request, reply, effect: typeof effect === 'string' ? () => effect : effect }
    invariant(!this.#calls.has(call.name), 'Each call has a name of its own.', call.name)
    this.#calls.set(call.name, call)
    return call
  }

  /** Runs a call at one broker. Throws PeerUnreachable or 'overloaded' (it did not run), PeerLost (it may have), or the call's error. */
  async at<Request, Reply>(
    broker: BrokerId,
    call: Call<Request, Reply>,
    request: Request,
    context: CallContext,
  ): Promise<Reply> {
    if (broker === this.self) return call.run(request, context)
    const reply = await (call.hasStartDeadline?.(request) === true
      ? this.#sendWithDeadline(broker, call, request, context)
      : this.#send(this.routes.to(broker), this.#encode(call, request, context), context))
    try {
      return decodeBody(call.reply, reply).value
    } catch (cause) {
      // The call did run, so an unreadable reply must not look like a rejection.
      throw new PeerLost(`The reply of broker ${broker} is malformed.`, { cause })
    }
  }

  /**
   * Runs a call at several brokers and returns their replies. Leaves out brokers that are unreachable, time out, or reject the call (as an
   * older version may). Any other error is a bug in this broker, and is thrown.
   */
  async askAll<Request, Reply>(
    brokers: Iterable<BrokerId>,
    call: Call<Request, Reply>,
    request: Request,
    context: AskContext,
  ): Promise<Map<BrokerId, Reply>> {
    const ask = async (broker: BrokerId): Promise<[BrokerId, Reply][]> => {
      if (!this.routes.reaches(broker)) return []
      try {
        return [[broker, await this.at(broker, call, request, { group: CONTROLLER_GROUP, ...context })]]
      } catch (error) {
        if (!isCallFailure(error)) throw error
        return []
      }
    }
    return new Map((await Promise.all(Array.from(brokers, ask))).flat())
  }

  /** Runs a call at one broker. Resolves with undefined if the broker is unreachable, times out, or rejects the call. */
  async ask<Request, Reply>(
    broker: BrokerId,
    call: Call<Request, Reply>,
    request: Request,
    context: AskContext,
  ): Promise<Reply | undefined> {
    return (await this.askAll([broker], call, request, context)).get(broker)
  }

  /**
   * Gets each item handled by one of its `brokers`, which are tried in order. A round makes one call per broker. `take` processes each
   * reply, and returns the items that are still unhandled. Resolves with the items that no broker has handled.
   */
  async askInTurn<Item extends { readonly brokers: readonly BrokerId[] }, Request, Reply>(
    items: readonly Item[],
    call: Call<Request, Reply>,
    options: AskContext & {
      request(asked: readonly Item[]): Request
      take(reply: Reply, asked: readonly Item[]): readonly Item[]
    },
  ): Promise<readonly Item[]> {
    const { request, take, ...context } = options
    const handle = async ([broker, asked]: [BrokerId, Item[]]) => {
      const reply = await this.ask(broker, call, request(asked), context)
      return reply === undefined ? asked : take(reply, asked)
    }
    const missing: Item[] = []
    for (let round = 0, open = items; open.length > 0; round++) {
      const byBroker = new Map<BrokerId, Item[]>()
      for (const item of open) {
        const broker = item.brokers[round]
        if (broker === undefined) missing.push(item)
        else if (byBroker.has(broker)) byBroker.get(broker)!.push(item)
        else byBroker.set(broker, [item])
      }
      open = (await Promise.all([...byBroker].map(handle))).flat()
    }
    return missing
  }

  #encode<Request>(
    call: Call<Request, unknown>,
    request: Request,
    { group }: CallContext,
    startByMs?: number,
  ): PeerRequest {
    return {
      kind: call.name,
      group,
      body: encodeBody(call.request, request, this.#topicOf(group), startByMs),
    }
  }

  #sendWithDeadline<Request>(
    broker: BrokerId,
    call: Call<Request, unknown>,
    request: Request,
    context: CallContext,
  ): Promise<Uint8Array> {
    return this.#deadlines.send(
      broker,
      () => this.at(broker, this.#readClock, null, context),
      (startByMs, spentMs) => {
        context.checkAwaited?.()
        const timeoutMs = Math.floor(context.timeoutMs - spentMs)
        if (timeoutMs <= 0) throw new PeerUnreachable(`Broker ${broker} responded too late.`)
        return this.#send(this.routes.to(broker), this.#encode(call, request, context, startByMs), {
          ...context,
          timeoutMs,
        })
      },
    )
  }

  #send(route: CallRoute, request: PeerRequest, context: CallContext): Promise<Uint8Array> {
    const { kind } = request
    const { timeoutMs, abort, holder = { group: `call:${kind}`, caller: kind, isAdmin: true } } = context
    const send = (peer: BrokerId, sent: PeerRequest) =>
      this.shares.run(peer, { holder, byteLength: sent.body.length, signal: abort?.signal }, (signal) =>
        this.#transport.request(peer, sent, { timeoutMs, signal }),
      )
    return route.relays.length === 0 ? send(route.to, request) : sendRelayed(route, holder, request, send)
  }

  /** Relays another broker's call. Fails at once if the next link is down, because sending would leave the outcome unknown. */
  #relayRequest(request: PeerRequest, context: CallContext): Promise<Uint8Array> {
    return relayRequest(request, async (route, holder, inner) => {
      if (!this.routes.isLinked(route.relays[0] ?? route.to)) throw new PeerUnreachable('The link is down.')
      return this.#send(route, inner, { ...context, holder })
    })
  }

  /** Runs a call that another broker sent, or passes it on. */
  async serve(request: PeerRequest, timeoutMs: number, abort?: CallContext['abort']): Promise<Uint8Array> {
    const { kind, group, body } = request
    if (kind === RELAY) return this.#relayRequest(request, { group, timeoutMs, abort })
    const call = this.#calls.get(kind)
    if (call === undefined) {
      throw new SynodError('malformed-request', `Broker ${this.self} does not know the request '${kind}'.`, {
        hint: 'Upgrade all brokers of the cluster to the same version.',
      })
    }
    const { value, topic, startByMs } = decodeBody(call.request, body)
    if (startByMs !== undefined) this.#deadlines.check(startByMs)
    const ownTopic = this.#topicOf(group)
    if (topic !== undefined && ownTopic !== undefined && topic !== ownTopic) {
      throw new SynodError(
        'internal',
        `Broker ${this.self} rejected a request for topic ${topic}, because group ${group} belongs to topic ${ownTopic} there.`,
        {
          hint: 'The brokers disagree about the metadata. Compare GET /v1/topics on all of them, and report this as a bug.',
        },
      )
    }
    return encodeBody(call.reply, await call.run(value, { group, timeoutMs, abort }))
  }

  /** The name and id of a group's topic, so brokers can check that they mean the same one. A skipped metadata command would shift ids. */
  #topicOf(group: GroupId): string | undefined {
    const topic = this.#metadata.partition(group)?.topic
    return topic === undefined ? undefined : `'${topic.name}' (${topic.id})`
  }
}

/** Whether the error is an expected failure that any call can have. */
export function isCallFailure(error: unknown): boolean {
  return error instanceof PeerLost || error instanceof PeerUnreachable || error instanceof SynodError
}
