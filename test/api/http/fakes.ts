import { SynodError } from '../../../src/base/errors.ts'
import { DEFAULT_GATEWAY_OPTIONS } from '../../../src/api/http/options.ts'
import type { Cluster } from '../../../src/services/insight/port/cluster.ts'
import type { Ports } from '../../../src/api/service/ports.ts'
import { createPools, createQueues } from '../../../src/api/http/server/pools.ts'
import { accountOf } from './support/accounts.ts'
import type { RequestContext } from '../../../src/api/http/server/context.ts'
import { brokerId, type BrokerId } from '../../../src/base/ids.ts'
import type { BrokerStatus, StopCheck } from '../../../src/base/status.ts'
import { LongRequests } from '../../../src/api/http/server/long-requests.ts'
import { ClientAddresses } from '../../../src/api/http/server/client-address.ts'
import { Meter } from '../../../src/services/access/limits/meter.ts'
import { UsageTable } from '../../../src/services/access/limits/usage.ts'
import { SYSTEM_CLOCK } from '../../../src/base/time/clock.ts'
import { openAccess } from '../../services/access/open-access.ts'
import { pluck } from '../../support/lists.ts'
import { FakeLog } from './fake-log.ts'
import { FakeOperations } from './fake-operations.ts'
import { FakeTopics } from './fake-topics.ts'

export class FakeCluster implements Cluster {
  readonly broker = brokerId(1)
  readonly clusterId = 'c0ffee'
  controllerId: BrokerId | undefined = brokerId(1)
  isReady = true
  readonly #brokers: readonly BrokerStatus[]

  constructor(count: number) {
    this.#brokers = Array.from({ length: count }, (_, index): BrokerStatus => ({
      id: brokerId(index + 1),
      store: '0'.repeat(32),
      publicUrl: `http://127.0.0.1:${8080 + index}`,
      internalHost: '127.0.0.1',
      internalPort: 9080 + index,
      failureDomain: 'here',
      version: '0.0.0',
      membership: 'active',
      state: 'alive',
      leaderCount: 0,
      replicaCount: 0,
    }))
  }

  controller(): BrokerId | undefined {
    return this.controllerId
  }

  name(): undefined {
    return undefined
  }

  featureLevel(): number {
    return 2
  }

  brokers(): readonly BrokerStatus[] {
    return this.#brokers
  }

  describe(): Promise<readonly BrokerStatus[]> {
    return Promise.resolve(this.#brokers)
  }

  watch(): never {
    throw new SynodError('no-leader', 'The fake cluster has no events.')
  }

  checkStop(): Promise<StopCheck> {
    const partitionCounts = { none: 0, spare: 1, 'no-spare': 2, unknown: 0, stops: 0 }
    return Promise.resolve({
      isSafe: true,
      metadata: 'no-spare',
      internalTopics: 'none',
      partitionCounts,
      examples: [],
    })
  }

  gatherHealth() {
    return Promise.resolve(
      this.brokers().map(({ id }) => ({ id, report: undefined, failedProbes: undefined })),
    )
  }

  health() {
    return {
      live: true,
      ready: this.isReady,
      started: this.isReady,
      reason: this.isReady ? undefined : 'no controller was heard yet',
      writeObstacle: this.isReady ? undefined : 'no majority is linked',
    }
  }
}

export interface FakePorts extends Ports {
  readonly operations: FakeOperations
  readonly log: FakeLog
  readonly topics: FakeTopics
  readonly cluster: FakeCluster
}

/** Tests of consumer groups use real brokers. */
const NO_GROUPS = new Proxy({} as Ports['groups'], {
  get: () => () => Promise.reject(new SynodError('no-leader', 'The fake cluster has no consumer groups.')),
})

const noStatistics = () => Promise.reject(new SynodError('no-leader', 'The fake cluster has no statistics.'))
/** Tests of statistics use real brokers. */
const NO_STATISTICS: Ports['statistics'] = {
  topics: noStatistics,
  rates: noStatistics,
  histogram: noStatistics,
  brokers: () => Promise.resolve(new Map()),
}

/** An in-memory cluster of three brokers, seen from broker 1. */
export function fakePorts(brokerCount = 3): FakePorts {
  const log = new FakeLog()
  const cluster = new FakeCluster(brokerCount)
  const ids = pluck(cluster.brokers(), 'id')
  return {
    log,
    cluster,
    groups: NO_GROUPS,
    statistics: NO_STATISTICS,
    access: openAccess(),
    audit: { record() {}, recordRefusal() {} },
    operations: new FakeOperations(ids),
    topics: new FakeTopics(log, ids),
  }
}

/** A hook for the fake log that always fails. */
export function failWith(...error: ConstructorParameters<typeof SynodError>): () => never {
  return () => {
    throw new SynodError(...error)
  }
}

/** `held` stays pending until `release` is called. */
export function gate() {
  let release = (): void => undefined
  const held = new Promise<void>((resolve) => (release = resolve))
  return { held, release }
}

/** The context for calling a handler without a gateway. Logged errors are added to `errors`. */
export function fakeContext(ports: FakePorts, errors: unknown[] = []): RequestContext {
  const log = { info() {}, warn() {}, error: (fields: unknown) => void errors.push(fields) }
  const principal = ports.access.resolve({ kind: 'anonymous', isRemote: false })
  const usage = new UsageTable(SYSTEM_CLOCK)
  return {
    ports,
    options: { ...DEFAULT_GATEWAY_OPTIONS, version: '0.0.0', metrics: () => Promise.resolve(''), log },
    closing: new AbortController().signal,
    pools: createPools(DEFAULT_GATEWAY_OPTIONS),
    queues: createQueues(),
    account: accountOf(),
    longRequests: new LongRequests(ports),
    requestId: 'r1',
    rule: 'anyone',
    principal,
    usage,
    meter: new Meter(usage, principal, '127.0.0.1'),
    path: '/',
    search: '',
    params: [],
    host: 'localhost:8080',
    address: '127.0.0.1',
    peer: '127.0.0.1',
    addresses: new ClientAddresses([]),
  }
}
