import type { TlsFiles } from '../../base/listener/certificates.ts'
import { TLS_PORTS, type Port } from '../../base/listener/tls-options.ts'
import { isLoopback } from '../../base/loopback.ts'
import type { ValidSettings } from './schema.ts'
import { isNetwork, parseAddress, type ReportProblem, type Seed } from './values.ts'

/** How a connection between brokers is protected: not at all, or by TLS with the cluster secret or with certificates. */
export type Protection = 'plaintext' | 'secret' | 'certificates'

export interface InternalNetwork {
  /** Whether the broker and all its seeds are on loopback. */
  readonly isLocal: boolean
  readonly accepts: readonly Protection[]
  /** The protection of outgoing connections. A broker never falls back to another kind, because an attacker could force a downgrade. */
  readonly connectsWith: Protection
  /** The name by which other brokers connect to this one. Undefined for a single broker. */
  readonly dialledHost: string | undefined
}

type Step = NonNullable<ValidSettings['internal']['encryption']>

/**
 * Derives which encryption this broker accepts from peers, and which it dials with. `internal.encryption` migrates from plaintext to TLS
 * with the cluster secret, and `internal.tls.mode` on to certificates, in the steps off, allow, prefer, require. Brokers one step apart can
 * connect, so a rolling restart can move one step in either direction.
 */
export function internalNetwork(config: {
  readonly brokerId: number
  readonly internal: ValidSettings['internal']
  readonly seeds: readonly Seed[]
  readonly clusterSecrets: readonly Buffer[]
}): InternalNetwork {
  const { internal, seeds } = config
  const isLocal = [internal, ...seeds].every(({ host }) => isLoopback(host))
  const steps: [Protection, Step][] = [
    ['secret', internal.encryption ?? (isLocal || config.clusterSecrets.length === 0 ? 'off' : 'require')],
    ['certificates', internal.tls.certFile === undefined ? 'off' : internal.tls.mode],
  ]
  let accepts: Protection[] = ['plaintext']
  let connectsWith: Protection = 'plaintext'
  for (const [protection, step] of steps) {
    if (step !== 'off') accepts = step === 'require' ? [protection] : [...accepts, protection]
    if (step === 'prefer' || step === 'require') connectsWith = protection
  }
  const own = seeds.find(({ id }) => id === config.brokerId) ?? internal
  return { isLocal, accepts, connectsWith, dialledHost: seeds.length === 0 ? undefined : own.host }
}

export function checkEncryption(
  { internal }: ValidSettings,
  secrets: readonly Buffer[],
  report: ReportProblem,
): void {
  if (secrets.length === 0 && (internal.encryption ?? 'off') !== 'off')
    report(
      `internal.encryption ${internal.encryption} encrypts with the cluster secret: set clusterSecretFile.`,
    )
}

type WithTls = { readonly tls: TlsFiles }
export type TlsSettings = Record<'public' | 'internal', WithTls> & {
  readonly kafka: { readonly second: WithTls }
}

export function tlsFilesOf(settings: TlsSettings, port: Port): TlsFiles {
  return (port === 'kafka.second' ? settings.kafka.second : settings[port]).tls
}

/** Checks that the TLS settings belong together. The broker checks the files when it starts. */
export function checkTls(settings: ValidSettings, report: ReportProblem): void {
  for (const port of TLS_PORTS) {
    const given = Object.keys(tlsFilesOf(settings, port)).filter((name) => name.endsWith('File'))
    const missing = ['certFile', 'keyFile'].filter((name) => !given.includes(name))
    if (given.length > 0 && missing.length > 0)
      report(
        `${port}.tls.${given[0]} also needs ${missing.map((name) => `${port}.tls.${name}`).join(' and ')}.`,
      )
  }
  const { host, tls } = settings.public
  if (!isLoopback(host) && tls.certFile === undefined && !settings.insecurePlaintext)
    report(
      `public.host ${host} is open to other machines without encryption: set public.tls (\`synod tls init\` creates the files), or insecurePlaintext if a proxy encrypts.`,
    )
}

export function listenersOf(settings: Pick<ValidSettings, 'public' | 'internal' | 'management' | 'kafka'>) {
  const { public: shared, internal, management, kafka } = settings
  const listeners: Record<
    string,
    { readonly host?: string | undefined; readonly port?: number | undefined }
  > = {
    public: shared,
    internal,
    management,
    kafka,
    'kafka.second': kafka.second,
  }
  return Object.entries(listeners).flatMap(([name, { host = shared.host, port }]) =>
    port === undefined ? [] : [{ name, host, port }],
  )
}

export function checkPortsDiffer(settings: ValidSettings, report: ReportProblem): void {
  const listeners = listenersOf(settings)
  for (const [index, { name, host, port }] of listeners.entries()) {
    const same = listeners.slice(0, index).find((other) => other.host === host && other.port === port)?.name
    if (port !== 0 && same !== undefined) report(`${same}.port and ${name}.port are both ${port}.`)
  }
}

export function checkKafka(settings: ValidSettings, report: ReportProblem): void {
  const { kafka } = settings
  const { second } = kafka
  for (const [name, { port, advertised }] of Object.entries({ kafka, 'kafka.second': second })) {
    if (advertised === undefined) continue
    if (port === undefined) report(`${name}.advertised also needs ${name}.port.`)
    if (parseAddress(advertised) === undefined)
      report(
        `${name}.advertised '${advertised}' is not of the form host:port, for example synod-1.example.com:9092.`,
      )
    else if (/^(?:0\.0\.0\.0|\[::\]):/.test(advertised))
      report(
        `${name}.advertised is '${advertised}', to which no client can connect. Use the name of this machine.`,
      )
  }
  if (second.advertised !== undefined && second.advertised === kafka.advertised)
    report(`kafka.advertised and kafka.second.advertised are both ${second.advertised}.`)
  if (second.port === undefined) return
  if (kafka.port === undefined) report('kafka.second.port also needs kafka.port.')
  if (second.plaintext && second.tls.certFile !== undefined)
    report('kafka.second has both plaintext and tls. Remove one of them.')
  const hasTls = (second.tls.certFile ?? settings.public.tls.certFile) !== undefined
  if (second.host !== undefined && !isLoopback(second.host) && !hasTls && !second.plaintext)
    report(
      `kafka.second.host ${second.host} is open to other machines without encryption: set kafka.second.tls, or kafka.second.plaintext if that network is private.`,
    )
}

export function checkWebhooks({ webhooks }: ValidSettings, report: ReportProblem): void {
  for (const text of webhooks.allow.filter((each) => each !== 'loopback' && !isNetwork(each)))
    report(
      `webhooks.allow has '${text}', which is not 'loopback', an IP address, or a network such as 10.1.0.0/16.`,
    )
}
