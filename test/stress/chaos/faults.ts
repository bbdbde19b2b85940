import type { ChaosCluster } from './chaos-cluster.ts'
import { damage, type DamageNotes } from './disk/damage.ts'
import { invariant } from '../../../src/base/invariant.ts'
import { Random } from '../../support/random.ts'
import type { DiskMode } from './disk/disk-shim.ts'
import { cutAll, cutOne } from './disk/power-cut.ts'
import { call, json } from '../../system/api.ts'
import type { LinkFault } from './network/link.ts'
import type { Fault } from './schedule.ts'

/** The topic that clients use during the faults. */
export interface Load {
  readonly topic: string
  readonly partitions: number
  /** Left out where no disk is ever damaged. */
  readonly damage?: DamageNotes | undefined
}

/** Injects a fault. Returns a function that ends it. */
export async function inflict(cluster: ChaosCluster, fault: Fault, load: Load): Promise<() => Promise<void>> {
  const { brokers, amount } = fault
  const [first, second] = brokers
  switch (fault.kind) {
    case 'kill-one':
    case 'kill-majority':
    case 'kill-all':
      await Promise.all(brokers.map((id) => cluster.end(id, 'SIGKILL')))
      return async () => void (await Promise.all(brokers.map((id) => cluster.launch(id))))
    case 'restart':
      await cluster.end(first!, 'SIGTERM')
      await cluster.launch(first!)
      return () => Promise.resolve()
    case 'pause-one':
    case 'pause-majority':
      for (const id of brokers) cluster.pause(id)
      return () => {
        for (const id of brokers) cluster.resume(id)
        return Promise.resolve()
      }
    case 'power-cut-one':
      return cutOne(cluster, first!, new Random(amount))
    case 'power-cut-all':
    case 'power-cut-damage':
      invariant(load.damage !== undefined, 'Disk damage must be tracked.')
      return cutAll(cluster, fault, load.damage)
    case 'vanish':
      return promised(cluster.machine(first!).host.vanish())
    case 'wrong-clock':
      return promised(cluster.machine(first!).shiftClock(amount))
    case 'disk-error':
      return failDisk(cluster, first!)
    case 'disk-slow':
      return injectDiskFault(cluster, first!, { kind: 'delay', delayMs: amount })
    case 'disk-hang':
      return injectDiskFault(cluster, first!, { kind: 'hang' })
    case 'disk-full':
      return promised(cluster.machine(first!).fillDisk())
    case 'flip-bits':
    case 'truncate-file':
    case 'wipe-disk':
      invariant(load.damage !== undefined, 'Disk damage must be tracked.')
      return damage(cluster, fault, load.damage)
    case 'move-leaders':
      return order(cluster, fault, load, (path) => ['POST', `${path}/leader`, { broker: String(first) }])
    case 'move-replicas':
      for (const id of brokers) cluster.noteNewReplicas(id)
      return order(cluster, fault, load, (path) => [
        'PUT',
        `${path}/replicas`,
        { brokers: brokers.map(String) },
      ])
    case 'isolate':
      return inject(cluster, both(first!, others(cluster, first!)), { isCut: true })
    case 'cut-pair':
      return inject(cluster, both(first!, [second!]), { isCut: true })
    case 'cut-one-way':
      return inject(cluster, [[first!, second!]], { isCut: true })
    case 'slow-link':
      return inject(cluster, both(first!, [second!]), { bytesPerSecond: amount })
    case 'delay':
      return inject(cluster, both(first!, others(cluster, first!)), { delayMs: amount })
  }
}

/** Maximum number of partitions per admin request. */
const MOVED_MAX = 5
const ORDER_MS_MAX = 3_000

/** Sends an admin request, which may coincide with any fault. It is not retried. */
async function order(
  cluster: ChaosCluster,
  { amount }: Fault,
  { topic, partitions }: Load,
  request: (partitionPath: string) => readonly [method: string, path: string, body: object],
): Promise<() => Promise<void>> {
  const random = new Random(amount)
  const url = random.pick(cluster.urls)
  await Promise.all(
    Array.from({ length: MOVED_MAX }, async () => {
      const [method, path, body] = request(`/v1/topics/${topic}/partitions/${random.integer(partitions)}`)
      const signal = AbortSignal.timeout(ORDER_MS_MAX)
      await call(url, path, { ...json(method, body), signal }).catch(() => {})
    }),
  )
  return () => Promise.resolve()
}

type Pair = readonly [from: number, to: number]

function others(cluster: ChaosCluster, id: number): readonly number[] {
  return cluster.ids.filter((other) => other !== id)
}

function both(id: number, peers: readonly number[]): readonly Pair[] {
  return peers.flatMap((peer): Pair[] => [
    [id, peer],
    [peer, id],
  ])
}

async function inject(
  cluster: ChaosCluster,
  pairs: readonly Pair[],
  fault: LinkFault,
): Promise<() => Promise<void>> {
  const repairs = await Promise.all(pairs.map(([from, to]) => cluster.inject(from, to, fault)))
  return async () => {
    await Promise.all(repairs.map(async (repair) => repair()))
  }
}

function injectDiskFault(cluster: ChaosCluster, id: number, mode: DiskMode): () => Promise<void> {
  cluster.disk(id).behave(mode)
  return promised(() => cluster.disk(id).behave({ kind: 'sound' }))
}

function promised(end: () => void): () => Promise<void> {
  return async () => end()
}

/** The broker exits at its next write. It is then restarted on a working disk. */
function failDisk(cluster: ChaosCluster, id: number): () => Promise<void> {
  cluster.allowDiskFailure(id, true)
  cluster.disk(id).behave({ kind: 'error' })
  return async () => {
    cluster.disk(id).behave({ kind: 'sound' })
    // The broker has written nothing, or is about to exit.
    await cluster.end(id, 'SIGKILL')
    cluster.allowDiskFailure(id, false)
    await cluster.launch(id)
  }
}
