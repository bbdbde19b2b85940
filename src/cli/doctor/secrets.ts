import { messageOf } from '../../base/errors.ts'
import { sh } from '../../base/codec/shell-word.ts'
import type { Schemas } from 'synod-client/internal/tools-api'
import { EXPIRY_WARNING_MS, loadCertificates } from '../../base/listener/certificates.ts'
import { TLS_PORTS } from '../../base/listener/tls-options.ts'
import { durationText } from '../../base/time/duration.ts'
import { tlsFilesOf, type TlsSettings } from '../../broker/config/network-rules.ts'
import { may } from '../../services/access/grants.ts'
import { KEY_PREFIX, KEY_TEXT } from '../../services/access/keys.ts'
import { ANONYMOUS, CLUSTER_SECRET } from '../../services/access/principal.ts'
import { ok, problem, warning, type Finding } from './finding.ts'

/** The secrets and certificates that one broker has loaded. */
interface SecretsView {
  readonly id: string
  readonly report?: Pick<Schemas['HealthReport'], 'fingerprints' | 'encryption' | 'certificates'> | undefined
}

const RENEW = 'Replace its files; no restart is needed (docs/guides/encryption.md#renew-a-certificate).'
const MOVE = 'docs/guides/encryption.md#move-a-running-cluster-to-tls'
const ROTATION = 'docs/guides/encryption.md#change-the-cluster-secret'

/** Checks the certificate files that a broker with these settings would load. */
export function checkCertificateFiles(settings: TlsSettings, dialledHost?: string): Finding[] {
  return TLS_PORTS.flatMap((port) => {
    const tls = tlsFilesOf(settings, port)
    if (tls.certFile === undefined) return []
    try {
      const leftMs =
        loadCertificates(port, tls, port === 'internal' ? dialledHost : undefined).expiresAtMs - Date.now()
      return checkExpiry(`The ${port} certificate in ${tls.certFile}`, leftMs)
    } catch (error) {
      const { hint = 'See docs/guides/encryption.md.' } = error as { hint?: string }
      return problem('secrets', messageOf(error), `A broker cannot start with these files. ${hint}`)
    }
  })
}

/** Compares the secrets and checks the certificates that the running brokers use. */
export function checkSecrets(brokers: readonly SecretsView[]): Finding[] {
  return [...checkEncryption(brokers), ...checkCertificates(brokers), ...checkClusterSecrets(brokers)]
}

/** Checks the encryption between brokers. Plaintext on loopback is ignored, and the check passes only if every broker has reported. */
function checkEncryption(brokers: readonly SecretsView[]): Finding[] {
  const kinds = brokers.map(({ report }) => report?.encryption)
  const using = (kind: string) => brokers.filter((_, index) => kinds[index] === kind).map(({ id }) => id)
  const plain = using('plaintext')
  if (plain.length > 0) {
    const sentence = `Records that broker ${plain.join(', ')} sends to other brokers are readable on the network.`
    return [
      warning(
        'secrets',
        sentence,
        `Give all brokers a cluster secret, and move them to internal.encryption require (${MOVE}).`,
      ),
    ]
  }
  const [secret, certified] = [using('secret'), using('certificates')]
  if (secret.length > 0 && certified.length > 0) {
    const sentence = `Broker ${secret.join(', ')} encrypts with the cluster secret, and broker ${certified.join(', ')} with certificates.`
    return [warning('secrets', sentence, `Complete the step on all brokers (${MOVE}).`)]
  }
  if (secret.length + certified.length < Math.max(brokers.length, 1)) return []
  return [
    ok(
      'secrets',
      `Brokers encrypt their traffic with ${secret.length > 0 ? 'the cluster secret' : 'certificates'}.`,
    ),
  ]
}

/** Reports each certificate that needs attention, or else the next one to expire. */
function checkCertificates(brokers: readonly SecretsView[]): Finding[] {
  const findings = brokers
    .flatMap(({ id, report }) => report?.certificates.map((certificate) => ({ id, ...certificate })) ?? [])
    .toSorted((a, b) => a.expiresInMs - b.expiresInMs)
    .map(({ id, listener, expiresInMs }) =>
      checkExpiry(`The ${listener} certificate of broker ${id}`, expiresInMs),
    )
  const faults = findings.filter(({ level }) => level !== 'ok')
  if (faults.length > 0) return faults
  const rest = brokers.every(({ report }) => report !== undefined)
    ? 'No other expires earlier.'
    : 'Those of the brokers without a report are unknown.'
  return findings.slice(0, 1).map(({ sentence }) => ok('secrets', `${sentence} ${rest}`))
}

function checkExpiry(subject: string, leftMs: number): Finding {
  if (leftMs <= 0) return problem('secrets', `${subject} expired ${durationText(-leftMs)} ago.`, RENEW)
  const sentence = `${subject} expires in ${durationText(leftMs)}.`
  return leftMs > EXPIRY_WARNING_MS ? ok('secrets', sentence) : warning('secrets', sentence, RENEW)
}

function checkClusterSecrets(brokers: readonly SecretsView[]): Finding[] {
  const known = brokers.flatMap(({ id, report }) => (report ? { id, fingerprints: report.fingerprints } : []))
  if (known.every(({ fingerprints }) => fingerprints.length === 0)) return []
  const lists = known.map(
    ({ id, fingerprints }) => `broker ${id} has ${fingerprints.join(' and ') || 'none'}`,
  )
  for (const signer of known) {
    const rejecting = known.find(({ fingerprints }) => !fingerprints.includes(signer.fingerprints[0] ?? ''))
    if (rejecting === undefined) continue
    const sentence = `Broker ${signer.id} signs with a cluster secret that broker ${rejecting.id} does not accept`
    return [
      problem(
        'secrets',
        `${sentence}: ${lists.join('; ')}.`,
        `Give all brokers the same file (${ROTATION}).`,
      ),
    ]
  }
  const wait = `Do not begin the next step of a rotation yet (${ROTATION}).`
  if (new Set(known.map(({ fingerprints }) => fingerprints.join())).size > 1) {
    const todo = `Give all brokers the same file, and wait 10 seconds. ${wait}`
    return [warning('secrets', `The cluster secrets differ: ${lists.join('; ')}.`, todo)]
  }
  const unknown = brokers.filter(({ report }) => report === undefined).map(({ id }) => id)
  if (unknown.length > 0)
    return [
      warning('secrets', `The cluster secrets of broker ${unknown.join(', ')} could not be compared.`, wait),
    ]
  const [signing, ...others] = known[0]?.fingerprints ?? []
  const more =
    others.length === 0 ? '.' : `, and also accept ${others.join(' and ')}. The rotation can continue.`
  return [ok('secrets', `All brokers sign with the cluster secret ${signing}${more}`)]
}

const WITH_SECRET = 'or run the command with --config on a broker’s machine.'

/** Checks that the user has the grant `observe`, which the checks of the cluster need. */
export function checkCaller({ principal, name, grants, isOpen }: Schemas['Caller']): Finding {
  if (isOpen) return ok('access', 'The cluster is open: it has no API keys and asks for none.')
  if (principal === ANONYMOUS)
    return problem(
      'access',
      'The cluster asks for an API key, so it cannot be checked.',
      `Set SYNOD_API_KEY to an API key with the grant observe, ${WITH_SECRET}`,
    )
  const who = principal === CLUSTER_SECRET ? 'the cluster secret' : `'${name}'`
  if (may(grants, 'observe')) return ok('access', `The cluster asks for credentials, and accepts ${who}.`)
  return problem(
    'access',
    `The cluster cannot be checked, because ${who} lacks the grant observe.`,
    `Use an API key with that grant, ${WITH_SECRET}`,
  )
}

/** Warns of API keys pasted into broker settings, which never take one. `sources` maps each file or variable name to its text. */
export function checkStrayKeys(sources: Readonly<Record<string, string | undefined>>): Finding[] {
  return Object.entries(sources).flatMap(([origin, text = '']) => {
    const id = KEY_TEXT.exec(text)?.[0].slice(KEY_PREFIX.length).split('_')[0]
    if (id === undefined) return []
    return warning(
      'settings',
      `${origin} contains the secret of the API key ${id}, although a broker needs no key.`,
      sh`Remove it. If others could read it, run: synod api-key revoke ${id}`,
    )
  })
}
