import assert from 'node:assert/strict'
import { randomBytes, X509Certificate } from 'node:crypto'
import { Agent } from 'node:https'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { secretFingerprint } from '../../../src/broker/secrets.ts'
import { Authority } from '../../../src/cli/tls/authority.ts'
import { runSynod } from '../../cli/run-synod.ts'
import { within } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { LOCALHOST, replaceFile } from '../../support/tls/certificates.ts'
import { tlsCall } from '../../support/tls/tls-call.ts'
import { bothPorts, launchTlsCluster, type TlsBroker } from '../../support/tls/tls-cluster.ts'
import { createTopic } from '../api.ts'

const PRODUCERS_PER_BROKER = 2
/** The test runs for minutes, most of which it waits for restarts and reloads. A TLS handshake costs milliseconds of CPU time. */
const PAUSE_MS = 300
const WAIT_MS = 60_000

/** Produces through every broker in service, and never retries. */
class Load {
  acknowledged = 0
  readonly failures: string[] = []
  /** The CAs that the clients trust. */
  ca: string[]
  readonly #kept = new Agent({ keepAlive: true })
  readonly #running = new Map<TlsBroker, Promise<unknown>>()

  constructor(ca: string) {
    this.ca = [ca]
  }

  add(broker: TlsBroker): void {
    const producers = Array.from({ length: PRODUCERS_PER_BROKER }, (_, index) =>
      this.#produce(broker, index === 0),
    )
    this.#running.set(broker, Promise.all(producers))
  }

  /** Takes a broker out of service, as a load balancer does before a restart. */
  async remove(broker: TlsBroker): Promise<void> {
    const running = this.#running.get(broker)
    this.#running.delete(broker)
    await running
  }

  async call(url: string, init: { method?: string; body?: string } = {}, keepsConnection = false) {
    if (url.startsWith('https:'))
      return tlsCall(url, { ...init, ca: this.ca, agent: keepsConnection && this.#kept })
    const response = await fetch(url, init)
    return { status: response.status, text: await response.text() }
  }

  /** Waits for further acknowledgements, so that every state of the cluster sees some load. */
  async continues(): Promise<void> {
    const goal = this.acknowledged + 20
    await within(WAIT_MS, () => assert.ok(this.acknowledged >= goal || this.failures.length > 0))
    assert.deepEqual(this.failures, [])
  }

  async #produce(broker: TlsBroker, keepsConnection: boolean): Promise<void> {
    const url = `${broker.url}/v1/topics/orders/records`
    for (await sleep(0); this.#running.has(broker); await sleep(PAUSE_MS)) {
      const { status, text } = await this.call(url, { method: 'POST', body: 'x' }, keepsConnection).catch(
        (error: unknown) => ({ status: 0, text: String(error) }),
      )
      if (status === 200 || status === 201) this.acknowledged++
      else this.failures.push(`broker ${broker.id}: ${status} ${text}`)
    }
  }
}

test('a plain cluster moves to TLS and changes its certificates, CA and secret, and no request fails', async (t) => {
  const cluster = await launchTlsCluster({ folder: tempDir(t), flags: () => [] })
  const { brokers, authority: oldCa, secret: oldSecret } = cluster
  const first = brokers[0]!
  const load = new Load(oldCa.pair.cert)
  t.after(async () => {
    await Promise.all(brokers.map((broker) => load.remove(broker)))
    await cluster.stop()
  })
  const partitionsAt = async ({ url }: TlsBroker) => {
    const { text } = await load.call(`${url}/v1/topics/orders`)
    return (JSON.parse(text) as { partitions: { inSync: string[] | null; highWatermark: number }[] })
      .partitions
  }
  const inSync = (broker: TlsBroker) =>
    within(WAIT_MS, async () => {
      for (const partition of await partitionsAt(broker)) assert.equal(partition.inSync?.length, 3)
    })
  const restart = async (broker: TlsBroker, flags: readonly string[]) => {
    await load.remove(broker)
    await load.continues()
    await broker.stop()
    await broker.start([...bothPorts(broker.certificates), ...flags])
    await inSync(broker)
    load.add(broker)
    await load.continues()
  }
  /** Edits the files of each broker, and waits until each has logged every text that `edit` returns. */
  const reload = async (edit: (broker: TlsBroker) => readonly string[] | Promise<readonly string[]>) => {
    const reloaded = brokers.map(async (broker) => {
      const before = broker.process.stderr().length
      for (const text of await edit(broker))
        await within(WAIT_MS, () => assert.ok(broker.process.stderr().includes(text, before), text))
    })
    await Promise.all(reloaded)
    await load.continues()
  }
  const issue = async ({ certificates }: TlsBroker, authority: Authority) => {
    const pair = await authority.issue(LOCALHOST)
    certificates.install(pair)
    const fingerprint = new X509Certificate(pair.cert).fingerprint256
    return ['public', 'internal'].map(
      (port) => `"${port}.tls","outcome":"done","changes":{"fingerprint":"${fingerprint}`,
    )
  }
  const trust = ({ certificates }: TlsBroker, ...authorities: Authority[]) => {
    certificates.trust(...authorities)
    return '"target":"internal.tls","outcome":"done"'
  }
  const share = ({ secretFile }: TlsBroker, ...secrets: string[]) => {
    replaceFile(secretFile, secrets.join('\n'))
    return JSON.stringify(secrets.map((secret) => secretFingerprint(Buffer.from(secret, 'hex'))))
  }
  const doctor = async () =>
    (await runSynod(['doctor', '--url', first.url], { SYNOD_CA_FILE: first.certificates.caFile })).out

  await createTopic(first.url, 'orders', { partitions: 6 })
  await inSync(first)
  for (const broker of brokers) load.add(broker)
  await load.continues()

  // The brokers connect in plaintext, then with the cluster secret, and then with certificates.
  for (const [encryption, mode] of [
    ['allow', 'allow'],
    ['prefer', 'allow'],
    ['require', 'prefer'],
    ['require', 'require'],
  ] as const) {
    const internal = ['--internal-encryption', encryption, '--internal-tls-mode', mode]
    const flags = [...internal, '--insecure-plaintext', String(mode !== 'require')]
    for (const broker of brokers) await restart(broker, flags)
  }
  await reload((broker) => issue(broker, oldCa))

  const [newCa, newSecret] = [await Authority.create(), randomBytes(32).toString('hex')]
  load.ca = [oldCa.pair.cert, newCa.pair.cert]
  await reload((broker) => [trust(broker, oldCa, newCa), share(broker, oldSecret, newSecret)])
  assert.match(await doctor(), /^ok .* The rotation can continue\.$/m)
  await reload(async (broker) => [...(await issue(broker, newCa)), share(broker, newSecret, oldSecret)])
  load.ca = [newCa.pair.cert]
  await reload((broker) => [trust(broker, newCa), share(broker, newSecret)])
  assert.match(
    await doctor(),
    /^ok .* expires in 365 days.*\nok +All brokers sign with the cluster secret \w{8}\.$/m,
  )

  // The restarted broker knows only the new CA and secret, so the others must really have changed theirs.
  await restart(first, [])
  await Promise.all(brokers.map((broker) => load.remove(broker)))
  assert.deepEqual(load.failures, [])
  await within(WAIT_MS, async () => {
    const stored = (await partitionsAt(first)).reduce((sum, { highWatermark }) => sum + highWatermark, 0)
    assert.equal(stored, load.acknowledged)
  })
  t.diagnostic(`${load.acknowledged} requests, 0 failed`)
})
