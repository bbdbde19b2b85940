import { z } from 'zod'
import { SynodError } from '../../base/errors.ts'
import { encodeBody, jsonCodec, type Call } from '../../replication/routing/call.ts'
import { PeerUnreachable } from '../../replication/transport/transport.ts'
import { sleep } from '../../base/time/clock.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import { Throttle } from '../../base/time/throttle.ts'
import type { BrokerHealth, FailedProbe, HealthReport } from '../../base/observability/health.ts'
import { brokerId, CONTROLLER_GROUP, type BrokerId } from '../../base/ids.ts'
import type { Node } from '../../replication/node.ts'
import type { Metadata } from '../../services/metadata/machine/metadata.ts'
import type { ClusterSecrets } from '../../base/cluster-secrets.ts'
import { isCallFailure } from '../../replication/routing/call-table.ts'
import { secretFingerprint } from '../secrets.ts'

/** A lane that is stuck behind a lost packet reconnects within this time, and then passes small requests again. */
const PATIENCE_MS = 4_500
const RETRY_MS = 100
/** Shorter than the silence after which a lane reconnects, so that the result still gets out on a lane in use. */
const LARGE_TIMEOUT_MS = 2_500
/** More than a jumbo frame. */
const LARGE_BYTES = 16 * 1024
/** Each broker probes the peers that follow it by id, so the traffic grows only linearly in a large cluster. */
const PROBED_PEERS_MAX = 16
/** A large probe can block a faulty lane for seconds, so failed probes are cached for this long to limit how often they run. */
const PROBES_CACHED_MS = 10_000

interface Parts extends Node<Metadata> {
  readonly secrets: ClusterSecrets
  readonly describeTls?: () => Pick<HealthReport, 'encryption' | 'certificates'>
}

/**
 * Gathers what every broker knows about its own health, over the internal port, so that a client needs to reach only one.
 * Nothing here runs in the background.
 */
export class HealthReports {
  readonly #parts: Parts
  readonly #whyNotReady: () => string | undefined
  readonly #throttle: Throttle
  /** Requests the report of the named broker. Any other broker forwards the request, because its own link may work. */
  readonly #reportCall: Call<BrokerId, HealthReport | undefined>
  readonly #probesCall: Call<undefined, readonly FailedProbe[]>
  readonly #echoCall: Call<string, undefined>
  #probes: { readonly result: Promise<FailedProbe[]>; readonly atMs: number } | undefined

  constructor(parts: Parts, whyNotReady: () => string | undefined) {
    this.#parts = parts
    this.#whyNotReady = whyNotReady
    this.#throttle = new Throttle(parts.clock)
    const { calls } = parts.router
    this.#reportCall = calls.define({
      name: 'health-report',
      request: jsonCodec(z.number().transform(brokerId)),
      effect: 'read-only',
      run: (broker) => (broker === calls.self ? this.#own() : this.#ask(broker, broker)),
    })
    this.#probesCall = calls.define({
      name: 'probe-links',
      effect: 'read-only',
      run: () => this.#probeAll(),
    })
    this.#echoCall = calls.define({
      name: 'echo',
      effect: 'read-only',
      run: () => undefined,
    })
  }

  /** One entry per member. A healthy cluster takes milliseconds, and broken links up to 25 s. */
  readonly gather = sharedRun(() => this.#throttle.run(() => this.#gather()))

  async #gather(): Promise<readonly BrokerHealth[]> {
    const { metadata, router, self } = this.#parts
    const ids = metadata.brokers().map(({ id }) => id)
    // The reports come first, because a probe can block a lane.
    const direct = await Promise.all(ids.map((id) => this.#ask(id, id)))
    const relay = ids.find((id, at) => id !== self.broker && direct[at] !== undefined)
    const context = { timeoutMs: PATIENCE_MS + 2 * LARGE_TIMEOUT_MS }
    return Promise.all(
      ids.map(async (id, at): Promise<BrokerHealth> => {
        const report = direct[at]
        if (report === undefined) {
          const relayed = relay === undefined ? undefined : await this.#ask(relay, id, 2 * PATIENCE_MS)
          return { id, report: relayed, failedProbes: undefined }
        }
        return { id, report, failedProbes: await router.calls.ask(id, this.#probesCall, undefined, context) }
      }),
    )
  }

  #own(): HealthReport {
    const { metadata, heartbeats, router, conditions, secrets, describeTls, self } = this.#parts
    return {
      whyNotReady: this.#whyNotReady(),
      controller: router.reachesLeader(CONTROLLER_GROUP) ? router.leaderOf(CONTROLLER_GROUP) : undefined,
      unheard: metadata
        .brokers()
        .flatMap(({ id }) => (id === self.broker || heartbeats.isHeard(id) ? [] : id)),
      // `unheard` covers the conditions about peers in fewer bytes, and a short reply also passes a link that drops large packets.
      conditions: conditions.current().filter(({ peer }) => peer === undefined),
      fingerprints: [...new Set(secrets.all().map(secretFingerprint))],
      ...(describeTls?.() ?? { encryption: 'loopback', certificates: [] }),
    }
  }

  /** Undefined if `asked` does not respond, is starting, or is too old to know the call. */
  async #ask(asked: BrokerId, about: BrokerId, withinMs = PATIENCE_MS): Promise<HealthReport | undefined> {
    const { calls } = this.#parts.router
    return this.#persist(asked, withinMs, (timeoutMs) =>
      calls.at(asked, this.#reportCall, about, { group: CONTROLLER_GROUP, timeoutMs }),
    ).catch((error: unknown) => {
      if (!isCallFailure(error)) throw error
      return undefined
    })
  }

  /** Repeats a request while the peer is alive and sends no response. Throws the last error when it gives up. */
  async #persist<Reply>(
    peer: BrokerId,
    withinMs: number,
    send: (timeoutMs: number) => Promise<Reply>,
  ): Promise<Reply> {
    const { clock, heartbeats, self } = this.#parts
    const endMs = clock.nowMs() + withinMs
    for (
      let failure: unknown = new PeerUnreachable(`Broker ${peer} is down.`);
      ;
      await sleep(clock, RETRY_MS)
    ) {
      const leftMs = Math.floor(endMs - clock.nowMs())
      if (leftMs <= 0 || (peer !== self.broker && !heartbeats.isAlive(peer))) throw failure
      try {
        return await send(leftMs)
      } catch (error) {
        if (error instanceof SynodError) throw error
        failure = error
      }
    }
  }

  #probeAll(): Promise<FailedProbe[]> {
    const { metadata, heartbeats, clock, self } = this.#parts
    const atMs = clock.nowMs()
    if (this.#probes !== undefined && atMs - this.#probes.atMs < PROBES_CACHED_MS) return this.#probes.result
    const linked = metadata
      .brokers()
      .map(({ id }) => id)
      .filter((id) => heartbeats.view?.peers.get(id)?.links.has(self.broker) === true)
    const inTurn = [...linked.filter((id) => id > self.broker), ...linked.filter((id) => id < self.broker)]
    const probes = inTurn.slice(0, PROBED_PEERS_MAX).map((peer) => this.#probe(peer))
    const result = Promise.all(probes).then((found) => found.flat())
    const cached = (this.#probes = { result, atMs })
    // Only failures are cached, so that a link that has just broken is never reported as healthy.
    void result.then((failed) => {
      if (failed.length === 0 && this.#probes === cached) this.#probes = undefined
    })
    return result
  }

  /** Tests the direction from this broker to the peer. It uses the transport itself, so that no detour can hide a fault. */
  async #probe(peer: BrokerId): Promise<FailedProbe[]> {
    const { transport, heartbeats } = this.#parts
    const { name: kind, request } = this.#echoCall
    const echo = (bytes: number, timeoutMs: number) => {
      const body = encodeBody(request, 'x'.repeat(bytes))
      return transport.request(peer, { kind, group: CONTROLLER_GROUP, body }, { timeoutMs })
    }
    let outcome: FailedProbe['outcome'] = 'no-response'
    try {
      await this.#persist(peer, PATIENCE_MS, (timeoutMs) => echo(0, timeoutMs))
      outcome = 'drops-large'
      await echo(LARGE_BYTES, LARGE_TIMEOUT_MS)
      return []
    } catch (error) {
      // An error from the peer has crossed the link, and a peer that has just died says nothing about it.
      return error instanceof SynodError || !heartbeats.isAlive(peer) ? [] : [{ peer, outcome }]
    }
  }
}
