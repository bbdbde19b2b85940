import { crc32 } from 'node:zlib'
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
import type { BrokerConfig } from '../config/config.ts'
import { secretFingerprint } from '../secrets.ts'

/** How long to retry a health request: long enough for a connection that is blocked by a dropped large packet to be reopened. */
const RETRY_FOR_MS = 4_500
const RETRY_MS = 100
/**
 * The timeout of the probe that tests a link with a large request. A dropped packet blocks the connection, which is reopened after a period
 * of silence. This timeout is shorter, so that the result of the probe can still be sent.
 */
const LARGE_TIMEOUT_MS = 2_500
/** The size of the probe that detects links that drop large packets. It is larger than a jumbo frame. */
const LARGE_BYTES = 16 * 1024
/** Each broker probes only the next this many peers in id order, so probe traffic grows linearly with the cluster's size. */
const PROBED_PEERS_MAX = 16
/** A large probe can block a faulty lane for seconds, so failed probes are cached for this long to limit how often they run. */
const PROBES_CACHED_MS = 10_000

interface Parts extends Node<Metadata> {
  readonly config: Pick<BrokerConfig, 'kafka'>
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
  /** Fetches the health report of the given broker. The call can go to a third broker, which forwards it around a broken link. */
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

  /** Collects the health of every broker. That takes milliseconds in a healthy cluster, and up to 25 s with broken links. */
  readonly gather = sharedRun(() => this.#throttle.run(() => this.#gather()))

  async #gather(): Promise<readonly BrokerHealth[]> {
    const { metadata, router, self } = this.#parts
    const ids = metadata.brokers().map(({ id }) => id)
    // Fetch the health reports before probing the links, because a large probe can block a faulty connection.
    const direct = await Promise.all(ids.map((id) => this.#ask(id, id)))
    const relay = ids.find((id, at) => id !== self.broker && direct[at] !== undefined)
    const context = { timeoutMs: RETRY_FOR_MS + 2 * LARGE_TIMEOUT_MS }
    return Promise.all(
      ids.map(async (id, at): Promise<BrokerHealth> => {
        const report = direct[at]
        if (report === undefined) {
          const relayed = relay === undefined ? undefined : await this.#ask(relay, id, 2 * RETRY_FOR_MS)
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
      // Omit per-peer conditions, which `unheard` covers more compactly. A short reply gets through even a link that drops large packets.
      conditions: conditions.current().filter(({ peer }) => peer === undefined),
      fingerprints: [...new Set(secrets.all().map(secretFingerprint))],
      kafkaSettings: sharedKafkaSettings(this.#parts.config),
      ...(describeTls?.() ?? { encryption: 'loopback', certificates: [] }),
    }
  }

  /** Asks broker `asked` for the health report of `about`. Undefined if it does not respond, is starting, or runs too old a version. */
  async #ask(asked: BrokerId, about: BrokerId, withinMs = RETRY_FOR_MS): Promise<HealthReport | undefined> {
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

  /** Probes the link to a peer with a small and a large request. It bypasses the router, so that relaying cannot hide a fault. */
  async #probe(peer: BrokerId): Promise<FailedProbe[]> {
    const { transport, heartbeats } = this.#parts
    const { name: kind, request } = this.#echoCall
    const echo = (bytes: number, timeoutMs: number) => {
      const body = encodeBody(request, 'x'.repeat(bytes))
      return transport.request(peer, { kind, group: CONTROLLER_GROUP, body }, { timeoutMs })
    }
    let outcome: FailedProbe['outcome'] = 'no-response'
    try {
      await this.#persist(peer, RETRY_FOR_MS, (timeoutMs) => echo(0, timeoutMs))
      outcome = 'drops-large'
      await echo(LARGE_BYTES, LARGE_TIMEOUT_MS)
      return []
    } catch (error) {
      // Do not blame the link if the peer sent the error, which proves that the link works, or if the peer has just died.
      return error instanceof SynodError || !heartbeats.isAlive(peer) ? [] : [{ peer, outcome }]
    }
  }
}

/** A checksum of all Kafka settings but those of the listeners. Where they differ, a client's result depends on the broker that it asks. */
function sharedKafkaSettings({ kafka }: Parts['config']): string | undefined {
  const { port, advertised: _address, onlyAddress: _only, second: _second, topicDefaults, ...shared } = kafka
  const entries = [...Object.entries(shared).map((entry) => entry.join('=')), ...topicDefaults.split(/\s+/)]
  return port === undefined ? undefined : crc32(entries.filter(Boolean).sort().join(' ')).toString(16)
}
