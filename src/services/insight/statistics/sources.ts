import type { Stages } from '../../../base/observability/stages.ts'
import type { Registry } from '../../../replication/hosting/registry.ts'
import type { Router } from '../../../replication/routing/router.ts'
import type { LogStore } from '../../../replication/storage/log-store.ts'
import type { Clock } from '../../../base/time/clock.ts'
import type { BrokerId, GroupId } from '../../../base/ids.ts'

/** The parts of a broker that statistics read. */
export interface Sources {
  readonly registry: Registry
  readonly router: Router
  readonly store: Pick<LogStore, 'groupBytes'>
  readonly stages: Pick<Stages, 'recent'>
  readonly disk: { readonly freeBytes: number | undefined; readonly sizeBytes: number | undefined }
  readonly clock: Clock
  /** The cluster's time, in epoch milliseconds. */
  readonly wallMs: () => number
  /** Includes this broker. */
  readonly liveBrokers: () => readonly BrokerId[]
  readonly isInternal: (group: GroupId) => boolean
}
