import type { ClusterSecrets } from '../../../base/cluster-secrets.ts'
import { isLoopback, isLoopbackUrl } from '../../../base/loopback.ts'
import type { Metrics, Sample } from '../../../base/observability/metrics.ts'
import { AUDIT_TOPIC } from '../../../base/topic.ts'
import type { Node, RunningService } from '../../../replication/node.ts'
import type { AuditLog } from '../../access/audit/audit-log.ts'
import type { Log } from '../../log/port/log.ts'
import type { ControllerCalls } from '../controller-calls.ts'
import type { MetadataGroup } from '../machine/metadata-group.ts'
import type { Metadata } from '../machine/metadata.ts'
import type { TopicDirectory } from '../topics.ts'
import { AccessService } from './access-service.ts'

const AUDIT_RETENTION_MS = 90 * 24 * 3_600_000

interface KafkaListener {
  readonly host?: string | undefined
  readonly advertised?: string | undefined
}

interface Given {
  readonly config: {
    readonly public: { readonly host: string }
    readonly publicUrl?: string | undefined
    readonly kafka: KafkaListener & { readonly second: KafkaListener }
    readonly insecure: boolean
  }
  readonly secrets: ClusterSecrets
  readonly audit: Pick<AuditLog, 'start'>
}

interface Uses {
  readonly metadataGroup: MetadataGroup
  readonly controller: ControllerCalls
  readonly directory: TopicDirectory
  readonly log: Log
}

/** Whether all ports for clients listen on loopback, and are advertised there. */
function isOnlyLocal({ public: { host }, publicUrl, kafka }: Given['config']): boolean {
  const urls = [
    publicUrl,
    ...[kafka, kafka.second].map(({ advertised }) => advertised && `http://${advertised}`),
  ]
  return (
    [host, kafka.second.host ?? host].every(isLoopback) &&
    urls.every((url) => url === undefined || isLoopbackUrl(url))
  )
}

/** Runs src/services/access on the keys and issuers in the metadata, and connects the audit log to its topic. */
export function accessService(node: Node<Metadata>, { config, secrets, audit }: Given) {
  return ({ metadataGroup, controller, directory, log }: Uses) => {
    const { metadata, clock, wallMs } = node
    const access = new AccessService({
      group: metadataGroup,
      controller,
      calls: node.router.calls,
      clock,
      log: node.logger,
      wallMs,
      clusterSecrets: () => secrets.all(),
      isLocal: isOnlyLocal(config),
      hasLostWrites: () => node.voteEligibility.hasLostWrites || node.store.doubt !== undefined,
      isInsecure: config.insecure,
    })
    const auditTopic = { name: AUDIT_TOPIC, partitions: 1 } as const
    return {
      ports: { access, topics: { propagate: () => access.propagate(metadata.appliedSlot) } },
      provides: { access },
      ready() {
        // A fenced broker becomes ready without reaching the controller, and may have lost a revocation.
        if (!node.voteEligibility.hasLostWrites) access.caughtUp()
        audit.start({
          log,
          isWanted: () => !metadata.access.isEmpty || metadata.topic(AUDIT_TOPIC) !== undefined,
          topic: () => directory.internal(auditTopic, { retentionMs: AUDIT_RETENTION_MS }),
        })
      },
      stop: () => access.stop(),
      pools: () => access.pools,
      describeMetrics: (metrics) => describeMetrics(metrics, access, wallMs),
    } satisfies RunningService
  }
}

function describeMetrics({ labelled }: Metrics, access: AccessService, wallMs: () => number): void {
  labelled(
    'issuer_keys_age_seconds',
    'Time since this broker fetched the keys of an issuer, or since 1970 if it never has. Normally below 600.',
    ['issuer'],
    async () =>
      access.issuers().flatMap((issuer): Sample[] => {
        if (issuer.kind !== 'jwt' || issuer.jwks !== undefined) return []
        const fetchedAtMs = access.keyStatus(issuer.name)?.fetchedAtMs ?? 0
        return [[[issuer.name], Math.max(0, wallMs() - fetchedAtMs) / 1000]]
      }),
  )
  labelled(
    'authentications_total',
    'Credentials that were accepted, rejected or expired.',
    ['kind', 'outcome'],
    async () => access.use.counts(),
  )
}
