import type { BrokerId } from '../../../base/ids.ts'
import { waitAtMost, yieldTurn } from '../../../base/time/clock.ts'
import { brokerHeader, HEADER, headerText, RequestProblem } from '../http-messages.ts'
import { LANES, type LaneName } from '../limits.ts'
import type { HttpHeaders, IncomingConnection } from '../sockets.ts'
import type { TransportHandlers } from '../transport.ts'
import { IncomingLane } from './incoming-lane.ts'
import type { LaneContext } from './lane-context.ts'
import {
  announcedAddress,
  acceptanceProof,
  freshNonce,
  isNonce,
  openingProof,
  paddingOf,
  isProven,
  sessionKeys,
  SAME_BROKER_ID,
  notAuthenticated,
  type Acceptance,
  type Opening,
} from './lane-handshake.ts'

export interface IncomingLanesOptions {
  readonly context: LaneContext
  readonly handlers: TransportHandlers
  onHeard(peer: BrokerId): void
  /** The peer has opened its control lane, so it is up and can be dialled immediately. */
  onArrived(peer: BrokerId): void
}

const BOOT_ID_LENGTH_MAX = 128
/**
 * A process that was heard within this time counts as running, so another process with its broker id is a duplicate. A
 * restart is not affected, because the old process's lanes close when it exits.
 */
const PRESENT_MS = 5_000
/** How long a stopping broker waits for a peer to read its last responses. */
const GOODBYE_MS_MAX = 1_000

/**
 * The lanes that peers have opened to this broker, at most one of each kind per peer. A new lane replaces the old one,
 * whose connection may have died silently. If two processes use the same broker id, the first one wins. Otherwise they
 * would keep replacing each other's lanes and could get the first store fenced. Unknown brokers are accepted if they
 * have the key.
 */
export class IncomingLanes {
  readonly #options: IncomingLanesOptions
  readonly #proven = new Map<string, IncomingLane>()
  readonly #all = new Set<IncomingLane>()
  /** Brokers that are no longer peers. Their lanes are rejected. */
  readonly #removed = new Set<BrokerId>()
  /** Set once this broker is stopping. */
  #onAllClosed: (() => void) | undefined

  constructor(options: IncomingLanesOptions) {
    this.#options = options
  }

  /** Turns the connection into a lane of the agreed `version`, or throws a RequestProblem. */
  accept(connection: IncomingConnection, laneName: string | null, version: number): void {
    const { context, handlers } = this.#options
    if (this.#onAllClosed !== undefined) return connection.destroy()
    const opening = this.#openingOf(connection.headers, laneName)
    const acceptance: Acceptance = { version, bootId: context.bootId, nonce: freshNonce() }
    connection.respond(200, {
      'content-type': 'application/octet-stream',
      [HEADER.VERSION]: String(version),
      [HEADER.BOOT]: acceptance.bootId,
      [HEADER.NONCE]: acceptance.nonce,
      [HEADER.PROOF]: acceptanceProof(context.keys.signing, opening, acceptance),
      ...paddingOf(opening.lane),
    })
    const lane = new IncomingLane({
      opening,
      context,
      keys: sessionKeys(context.keys, opening, acceptance),
      connection,
      handlers,
      onProven: (proven) => {
        const address = announcedAddress(context.keys, opening, connection.headers)
        connection.trust(opening.from, address?.host)
        if (address !== undefined) handlers.onAddress?.(opening.from, address)
        this.#onProven(proven)
      },
      onHeard: () => this.#options.onHeard(opening.from),
      onEnd: (ended) => this.#onEnd(ended),
    })
    this.#all.add(lane)
  }

  /** Closes the broker's lanes and rejects new ones until `admit` is called. */
  remove(broker: BrokerId): void {
    this.#removed.add(broker)
    for (const lane of [...this.#all]) if (lane.from === broker) lane.close()
  }

  admit(broker: BrokerId): void {
    this.#removed.delete(broker)
  }

  /**
   * Stops reading, sends the last responses, and waits for the peers to close their lanes. If this side closed first, a peer's next request
   * would get a TCP reset, which can make the peer discard those responses. Call `close` next.
   */
  async sayGoodbye(): Promise<void> {
    const { clock } = this.#options.context
    const allClosed = new Promise<void>((resolve) => (this.#onAllClosed = resolve))
    for (const lane of this.#all) lane.stopReading()
    // The requests that the shutdown has rejected respond within this turn.
    await yieldTurn(clock)
    for (const lane of this.#all) lane.sayGoodbye()
    if (this.#all.size > 0) await waitAtMost(clock, GOODBYE_MS_MAX, allClosed)
  }

  close(): void {
    for (const lane of [...this.#all]) lane.close()
  }

  #onProven(lane: IncomingLane): void {
    const key = `${lane.from} ${lane.lane}`
    this.#proven.get(key)?.close()
    this.#proven.set(key, lane)
    this.#options.context.counters.lanesOpened++
    if (lane.lane === 'ctl') this.#options.onArrived(lane.from)
  }

  #onEnd(lane: IncomingLane): void {
    const key = `${lane.from} ${lane.lane}`
    this.#all.delete(lane)
    if (this.#all.size === 0) this.#onAllClosed?.()
    if (this.#proven.get(key) !== lane) return
    this.#proven.delete(key)
    this.#options.context.counters.lanesLost++
  }

  /** Validates a request to open a lane. Checks its HMAC first, so that an unauthenticated client learns nothing about the cluster. */
  #openingOf(headers: HttpHeaders, laneName: string | null): Opening {
    const { context } = this.#options
    const opening = claimedOpening(headers, laneName)
    if (!isProven(headerText(headers, HEADER.PROOF), context.keys, (key) => openingProof(key, opening))) {
      throw notAuthenticated()
    }
    if (opening.to !== context.self) {
      const detail = `This is broker ${context.self}, not ${opening.to}.`
      throw new RequestProblem(421, 'Wrong broker', detail, 'Check the addresses of the seeds.')
    }
    if (opening.from === context.self) {
      const detail = `This broker also has id ${opening.from}: two brokers must not have the same id.`
      throw new RequestProblem(409, SAME_BROKER_ID, detail)
    }
    // Having no cluster id yet is normal during bootstrap, when one broker learns it just before the others. The peer will retry.
    if (context.clusterId() === '' && opening.clusterId !== '')
      throw new RequestProblem(503, 'No cluster yet', 'This broker has not joined a cluster yet.')
    if (opening.clusterId !== context.clusterId()) {
      const detail = `This broker is in cluster '${context.clusterId()}', not in '${opening.clusterId}'.`
      throw new RequestProblem(409, 'Another cluster', detail)
    }
    if (this.#removed.has(opening.from)) {
      throw new RequestProblem(403, 'Removed broker', `Broker ${opening.from} was removed from the cluster.`)
    }
    const present = this.#proven.get(`${opening.from} ctl`)
    const isOther = present !== undefined && present.bootId !== opening.bootId
    if (isOther && context.clock.nowMs() - present.heardAtMs < PRESENT_MS) {
      const detail = `Another process runs as broker ${opening.from}: two brokers must not have the same id.`
      throw new RequestProblem(409, SAME_BROKER_ID, detail)
    }
    return opening
  }
}

function claimedOpening(headers: HttpHeaders, laneName: string | null): Opening {
  const lane = LANES.find((known): known is LaneName => known === laneName)
  if (lane === undefined)
    throw new RequestProblem(400, 'Unknown lane', `There is no lane '${laneName ?? ''}'.`)
  const bootId = headerText(headers, HEADER.BOOT)
  const nonce = headerText(headers, HEADER.NONCE)
  if (bootId === undefined || bootId.length > BOOT_ID_LENGTH_MAX || !isNonce(nonce)) {
    throw new RequestProblem(
      400,
      'Incomplete opening',
      'Opening a lane requires a boot id and a nonce of 32 hex digits.',
    )
  }
  return {
    lane,
    bootId,
    nonce,
    clusterId: clusterIdOf(headers),
    from: brokerHeader(headers, HEADER.FROM),
    to: brokerHeader(headers, HEADER.TO),
  }
}

function clusterIdOf(headers: HttpHeaders): string {
  try {
    return decodeURIComponent(headerText(headers, HEADER.CLUSTER) ?? '')
  } catch {
    throw new RequestProblem(
      400,
      'Malformed cluster id',
      `The header ${HEADER.CLUSTER} is not percent-encoded text.`,
    )
  }
}
