export interface BrokerPod {
  readonly name: string
  readonly broker: number
  /** It runs an earlier image or earlier settings. */
  readonly isOutdated: boolean
  readonly isReady: boolean
  readonly isTerminating: boolean
}

/** What Kubernetes reports. */
export interface Pods<Pod> {
  readonly pods: readonly Pod[]
  readonly replicas: number
  /** How many pods have been ready for `minReadySeconds`. */
  readonly available: number
}

/** What a broker that knows a controller reports. */
export interface ClusterView {
  /** The members that are not dead. */
  readonly running: readonly number[]
  /** Why the broker must not stop now, or undefined if it may. */
  obstacleToStop(broker: number): Promise<string | undefined>
}

export type Step<Pod> =
  | { readonly kind: 'restart'; readonly pod: Pod; readonly reason: string }
  | { readonly kind: 'wait'; readonly reason: string }
  | { readonly kind: 'done' }

/** Fewer brokers have no majority without one of them. */
const REPLICAS_TO_SPARE_ONE = 3

/**
 * Chooses the next step of a rollout (docs/kubernetes.md#upgrading). Broken pods go first, because the new version may be their
 * fix. A working pod restarts only while all others work, so a bad version stops at its first pod. `view` is the reason
 * if there is none.
 */
export async function nextStep<Pod extends BrokerPod>(
  { pods, replicas, available }: Pods<Pod>,
  view: ClusterView | string,
): Promise<Step<Pod>> {
  const wait = (reason: string) => ({ kind: 'wait', reason }) as const
  const restart = (pod: Pod, reason: string) => ({ kind: 'restart', pod, reason }) as const
  const outdated = pods
    .filter((pod) => pod.isOutdated && !pod.isTerminating)
    .sort((a, b) => b.broker - a.broker)
  const broken = outdated.filter((pod) => !pod.isReady)

  if (typeof view === 'string') {
    // Kubernetes must agree that the cluster is down: a network policy may only keep this pod from the brokers.
    const isDown = !pods.some((pod) => pod.isReady)
    return isDown && broken[0] !== undefined ? restart(broken[0], 'no broker works') : wait(view)
  }
  const dead = broken.find((pod) => !view.running.includes(pod.broker))
  if (dead !== undefined) return restart(dead, 'its broker is down already')

  // A terminating broker can still be in sync, so the stop check would count on it.
  const leaving = pods.find((pod) => pod.isTerminating)
  if (leaving !== undefined) return wait(`Pod ${leaving.name} is terminating.`)
  if (broken.length === 0) {
    const unready = pods.filter((pod) => !pod.isReady).map((pod) => pod.name)
    if (unready.length > 0) return wait(`Not ready: ${unready.join(', ')}. See the log of each.`)
    if (Math.min(pods.length, available) < replicas)
      return wait('A pod is missing, or has only just become ready.')
  }
  const pod = broken[0] ?? outdated[0]
  if (pod === undefined) return { kind: 'done' }
  if (replicas < REPLICAS_TO_SPARE_ONE) return restart(pod, 'with so few brokers, writes pause in any case')
  const obstacle = await view.obstacleToStop(pod.broker)
  return obstacle === undefined ? restart(pod, 'writes continue without it') : wait(obstacle)
}
