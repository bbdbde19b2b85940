import type { Metrics, Sample } from '../../base/observability/metrics.ts'
import { fingerprintOf, type BrokerSecrets } from './broker-secrets.ts'

export function describeSecretMetrics({ labelled }: Metrics, secrets: BrokerSecrets): void {
  labelled('tls_handshakes_total', 'New connections on ports with TLS.', ['listener', 'outcome'], async () =>
    secrets.ports.flatMap(({ port, handshakes }) =>
      Object.entries(handshakes).map(([outcome, count]): Sample => [[port, outcome], count]),
    ),
  )
  labelled(
    'certificate_expires_seconds',
    'Time until the certificate of a port expires. Negative after that.',
    ['listener'],
    async () =>
      secrets.expiries().map(({ listener, expiresInMs }) => [[listener], Math.floor(expiresInMs / 1000)]),
  )
  labelled(
    'internal_encryption',
    "How the broker connects to other brokers: 'certificates', 'secret', 'plaintext', or 'loopback' for plaintext within one machine.",
    ['kind'],
    async () => [[[secrets.encryption], 1]],
  )
  labelled(
    'cluster_secret_position',
    'Position of each cluster secret in its file. The broker signs with number 1.',
    ['fingerprint'],
    async () => {
      const distinct = new Set(secrets.cluster.all().map(fingerprintOf))
      return [...distinct].map((fingerprint, index) => [[fingerprint], index + 1])
    },
  )
}
