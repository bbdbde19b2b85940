import { SynodError } from '../../../../src/base/errors.ts'
import {
  PeerLost,
  PeerUnreachable,
  type PeerRequest,
  type TransportHandlers,
} from '../../../../src/replication/transport/transport.ts'
import type { BrokerId } from '../../../../src/base/ids.ts'
import type { Network } from '../../harness/network.ts'
import type { Random } from '../../../support/random.ts'

/** One end of the connections between brokers: a process that listens. */
export interface LaneEnd {
  readonly id: BrokerId
  readonly handlers: TransportHandlers
  /** False for a former peer. */
  letsIn(from: BrokerId): boolean
  /** Runs the callback after any pause, or never if the process has ended. */
  inProcess(run: () => void): void
  later(run: () => void, delayMs: number): { cancel(): void }
}

interface Pending {
  readonly from: LaneEnd
  readonly to: LaneEnd
  lose(detail: string): void
  /** Called when the requesting process ends. */
  abandon(): void
}

/** The limit on requests in flight. The brokers' own limits are far lower. */
const PENDING_MAX = 100_000

/**
 * Connections over the simulated network. A message may be lost, duplicated or reordered. A request is executed at most
 * once. If its connection breaks, the outcome is unknown and its handler is aborted.
 */
export class Lanes {
  readonly #network: Network
  readonly #random: Random
  readonly #open = new Map<BrokerId, LaneEnd>()
  readonly #pending = new Set<Pending>()

  constructor(network: Network, random: Random) {
    this.#network = network
    this.#random = random
  }

  open(end: LaneEnd): void {
    this.#open.set(end.id, end)
  }

  /** Called when a process ends. Requests to it fail now, or time out if the link is cut. */
  close(end: LaneEnd): void {
    if (this.#open.get(end.id) !== end) return
    this.#open.delete(end.id)
    for (const one of [...this.#pending]) if (one.from === end) one.abandon()
    this.breakBetween((one) => one.to === end && !this.#network.isCut(end.id, one.from.id))
  }

  find(broker: BrokerId): LaneEnd | undefined {
    return this.#open.get(broker)
  }

  /** Breaks the connections of the matching requests and notifies both ends. */
  breakBetween(isBroken: (one: Pick<Pending, 'from' | 'to'>) => boolean): void {
    for (const one of [...this.#pending])
      if (isBroken(one)) one.from.inProcess(() => one.lose('The lane broke.'))
  }

  send(from: BrokerId, to: BrokerId, deliver: (end: LaneEnd) => void): void {
    this.#network.send(from, to, () => this.#arrive(from, to, deliver))
  }

  /** Rejects with the same errors as `Transport.request`. */
  request(
    from: LaneEnd,
    to: BrokerId,
    request: PeerRequest,
    options: { readonly timeoutMs: number; readonly signal?: AbortSignal | undefined },
  ): Promise<Uint8Array> {
    const target = this.#open.get(to)
    const isKnownCut = this.#network.isCut(from.id, to) && this.#random.chance(0.5)
    if (
      target?.letsIn(from.id) !== true ||
      isKnownCut ||
      options.signal?.aborted === true ||
      this.#pending.size >= PENDING_MAX
    )
      return Promise.reject(new PeerUnreachable(`No lane to broker ${to} is open.`))
    return new Promise((resolve, reject) => {
      const controller = new AbortController()
      const finish = (settle: () => void): void => {
        if (!this.#pending.delete(pending)) return
        timer.cancel()
        options.signal?.removeEventListener('abort', onAbort)
        settle()
      }
      const pending: Pending = {
        from,
        to: target,
        lose: (detail) =>
          finish(() => {
            target.inProcess(() => controller.abort(new Error(detail)))
            reject(new PeerLost(detail))
          }),
        abandon: () => {
          this.#pending.delete(pending)
          target.inProcess(() => controller.abort(new Error('The requester has ended.')))
        },
      }
      const timer = from.later(() => pending.lose('No answer in time.'), options.timeoutMs)
      const onAbort = (): void => pending.lose('The request was cancelled.')
      options.signal?.addEventListener('abort', onAbort, { once: true })
      this.#pending.add(pending)
      const answer = (settle: () => void): void =>
        this.#network.sendOnce(to, from.id, () => from.inProcess(() => finish(settle)))
      this.#network.sendOnce(from.id, to, () => {
        // A restarted process does not inherit connections.
        if (this.#open.get(to) !== target) return
        target.inProcess(() => {
          if (controller.signal.aborted) return
          target.handlers.onHeard(from.id)
          const copy = { ...request, body: Buffer.from(request.body) }
          const given = { deadlineMs: options.timeoutMs, signal: controller.signal }
          target.handlers.onRequest(from.id, copy, given).then(
            (bytes) => {
              const body = Buffer.from(bytes)
              answer(() => resolve(body))
            },
            (error: unknown) => answer(() => reject(asAnswer(error))),
          )
        })
      })
    })
  }

  #arrive(from: BrokerId, to: BrokerId, deliver: (end: LaneEnd) => void): void {
    const end = this.#open.get(to)
    end?.inProcess(() => {
      if (!end.letsIn(from)) return
      end.handlers.onHeard(from)
      deliver(end)
    })
  }
}

/** Hides the details of unexpected errors, like the real transport. */
function asAnswer(error: unknown): SynodError {
  return error instanceof SynodError
    ? error
    : new SynodError('internal', 'The broker failed.', { cause: error })
}
