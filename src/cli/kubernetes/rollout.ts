import { setTimeout as delay } from 'node:timers/promises'
import { messageOf } from '../../base/errors.ts'
import { checkStop, readCluster, stopCheckText } from '../client/calls.ts'
import type { ClusterClient } from '../client/cluster-client.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { accountFile, callKubernetes, KubernetesError } from './api.ts'

interface StatefulSetJson {
  readonly metadata: { readonly generation: number }
  readonly spec: {
    readonly replicas: number
    readonly serviceName: string
    readonly selector: { readonly matchLabels: Readonly<Record<string, string>> }
  }
  readonly status: {
    readonly observedGeneration?: number
    readonly updateRevision?: string
    readonly availableReplicas?: number
  }
}

interface PodJson {
  readonly metadata: {
    readonly name: string
    readonly uid: string
    readonly labels: Readonly<Record<string, string>>
    readonly deletionTimestamp?: string
  }
  readonly status: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] }
}

interface Pod extends BrokerPod {
  readonly uid: string
  readonly url: string
}

/** The pause between polls. It grows while nothing changes, because each request adds to the brokers' audit log. */
const PAUSE_MS = { first: 1_000, factor: 1.1, max: 30_000 }
const ASK_TIMEOUT_MS = 5_000

/**
 * The chart's Job: records the cluster's id, and restarts the outdated pods of a StatefulSet. Each round starts from what
 * Kubernetes and the brokers report, so the Job can be replaced at any moment, and an operator can delete pods meanwhile.
 */
export class Rollout {
  readonly #name: string
  readonly #cluster: ClusterClient
  readonly #output: Output
  readonly #namespace = accountFile('namespace')
  readonly #objects = `/api/v1/namespaces/${this.#namespace}`
  #isIdRecorded = false

  /** The pods are reached with the credentials of `cluster`, and at its port. */
  constructor(statefulSet: string, cluster: ClusterClient, output: Output) {
    this.#name = statefulSet
    this.#cluster = cluster
    this.#output = output
  }

  /** Returns when all pods are up to date and ready, however long that takes. */
  async run(): Promise<void> {
    for (let shown = '', pauseMs = 0; ; await delay(pauseMs)) {
      const progress = await this.#round().catch((error: unknown) => {
        const isFinal = error instanceof KubernetesError && error.exitCode !== EXIT.tryAgain
        if (isFinal || !(error instanceof CommandError)) throw error
        return `Waiting. ${error.message}`
      })
      if (progress === undefined) return this.#output.line('All pods are up to date and ready.')
      if (progress !== shown) this.#output.line(progress)
      pauseMs = progress === shown ? Math.min(pauseMs * PAUSE_MS.factor, PAUSE_MS.max) : PAUSE_MS.first
      shown = progress
    }
  }

  /** Takes one step of the rollout. Returns a progress message, or undefined when the rollout is complete. */
  async #round(): Promise<string | undefined> {
    const pods = await this.#readPods()
    if (pods === undefined) return 'Waiting. Kubernetes has not processed the change yet.'
    const view = await askBrokers(this.#cluster, pods.pods)
    if (typeof view !== 'string' && !this.#isIdRecorded) await this.#recordId(view.clusterId)
    const step = await nextStep(pods, view)
    if (step.kind === 'done') return undefined
    if (step.kind === 'wait') return `Waiting. ${step.reason}`
    await this.#restart(step.pod)
    return `Restarting ${step.pod.name}: ${step.reason}.`
  }

  async #readPods(): Promise<Pods<Pod> | undefined> {
    const path = `/apis/apps/v1/namespaces/${this.#namespace}/statefulsets/${this.#name}`
    const { metadata, spec, status } = await callKubernetes<StatefulSetJson>('GET', path)
    if (status.observedGeneration !== metadata.generation) return undefined
    const labels = Object.entries(spec.selector.matchLabels).map((label) => label.join('='))
    const query = new URLSearchParams({ labelSelector: labels.join(',') }).toString()
    const { items } = await callKubernetes<{ items: PodJson[] }>('GET', `${this.#objects}/pods?${query}`)
    const pods = items.map(({ metadata: pod, status: { conditions = [] } }) => ({
      name: pod.name,
      uid: pod.uid,
      url: `https://${pod.name}.${spec.serviceName}.${this.#namespace}.svc:${new URL(this.#cluster.url).port}`,
      broker: Number(pod.labels['apps.kubernetes.io/pod-index']),
      isOutdated: pod.labels['controller-revision-hash'] !== status.updateRevision,
      isReady: conditions.some((each) => each.type === 'Ready' && each.status === 'True'),
      isTerminating: pod.deletionTimestamp !== undefined,
    }))
    return { pods, replicas: spec.replicas, available: status.availableReplicas ?? 0 }
  }

  /** Saves the cluster's id in a ConfigMap, which brokers read at startup. Helm does not own it, so it outlives the release. */
  async #recordId(clusterId: string): Promise<void> {
    const name = `${this.#name}-cluster-id`
    const map = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name },
      immutable: true,
      data: { clusterId },
    }
    try {
      await callKubernetes('PATCH', `${this.#objects}/configmaps/${name}?fieldManager=synod`, map)
    } catch (error) {
      if (!(error instanceof KubernetesError) || ![409, 422].includes(error.status ?? 0)) throw error
      // The ConfigMap names another cluster. Restart no pod, because its broker would then refuse its own data folder.
      throw new CommandError(
        EXIT.tryAgain,
        `The brokers belong to cluster ${clusterId}, but the ConfigMap ${name} names another. If this is the right cluster, delete the ConfigMap.`,
      )
    }
    this.#isIdRecorded = true
    this.#output.line(
      `The ConfigMap ${name} names cluster ${clusterId}, so brokers without their volumes form no new one.`,
    )
  }

  /** Evicts a ready pod, and deletes an unready one. An eviction obeys the disruption budget, so it cannot coincide with a node drain. */
  async #restart({ name, uid, isReady }: Pod): Promise<void> {
    const path = `${this.#objects}/pods/${name}`
    const deleteOptions = { preconditions: { uid } }
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name }, deleteOptions }
    if (isReady) await callKubernetes('POST', `${path}/eviction`, eviction)
    else await callKubernetes('DELETE', path, deleteOptions)
  }
}

/** Gets the cluster's state from the first broker that knows a controller, trying ready pods first. If none does, returns why. */
async function askBrokers(
  cluster: ClusterClient,
  pods: readonly Pod[],
): Promise<(BrokersReport & { readonly clusterId: string }) | string> {
  const reasons: string[] = []
  for (const { name, url } of pods.toSorted((a, b) => Number(b.isReady) - Number(a.isReady))) {
    try {
      const asked = cluster.at([url]).with({ tryMs: ASK_TIMEOUT_MS })
      const { id, controller, brokers } = await readCluster(asked)
      const running = brokers.filter(({ state }) => state !== 'dead').map((broker) => Number(broker.id))
      const stopBlocker = async (broker: number) => {
        const check = await checkStop(asked, broker)
        return check.safe ? undefined : stopCheckText(broker, check)
      }
      if (controller !== undefined) return { clusterId: id, running, stopBlocker }
      reasons.push(`${name}: It reaches no majority.`)
    } catch (error) {
      reasons.push(`${name}: ${messageOf(error)}`)
    }
  }
  return ['No broker reports a controller.', ...reasons].join('\n  ')
}

interface BrokerPod {
  readonly name: string
  readonly broker: number
  /** The pod runs an earlier image or earlier settings. */
  readonly isOutdated: boolean
  readonly isReady: boolean
  readonly isTerminating: boolean
}

/** The state of the pods, as Kubernetes reports it. */
interface Pods<Pod> {
  readonly pods: readonly Pod[]
  readonly replicas: number
  /** How many pods have been ready for `minReadySeconds`. */
  readonly available: number
}

/** The state of the cluster, as reported by a broker that knows a controller. */
interface BrokersReport {
  /** The ids of the brokers that are not dead. */
  readonly running: readonly number[]
  /** Why the broker must not stop now, or undefined if it may. */
  stopBlocker(broker: number): Promise<string | undefined>
}

type Step<Pod> =
  | { readonly kind: 'restart'; readonly pod: Pod; readonly reason: string }
  | { readonly kind: 'wait'; readonly reason: string }
  | { readonly kind: 'done' }

/** The smallest cluster that keeps a majority while one broker is down. */
const REPLICAS_TO_SPARE_ONE = 3

/**
 * Chooses the next step of a rollout (docs/guides/kubernetes.md#upgrading). Broken pods go first, because the new version may be their fix. A
 * working pod restarts only while all others work, so a bad version stops at its first pod. If the brokers gave no report, `view` says why.
 */
export async function nextStep<Pod extends BrokerPod>(
  { pods, replicas, available }: Pods<Pod>,
  view: BrokersReport | string,
): Promise<Step<Pod>> {
  const wait = (reason: string) => ({ kind: 'wait', reason }) as const
  const restart = (pod: Pod, reason: string) => ({ kind: 'restart', pod, reason }) as const
  const outdated = pods
    .filter((pod) => pod.isOutdated && !pod.isTerminating)
    .sort((a, b) => b.broker - a.broker)
  const broken = outdated.filter((pod) => !pod.isReady)

  if (typeof view === 'string') {
    // Treat the cluster as down only if no pod is ready either. A network policy may just be keeping this Job from the brokers.
    const isDown = !pods.some((pod) => pod.isReady)
    return isDown && broken[0] !== undefined ? restart(broken[0], 'no broker works') : wait(view)
  }
  const dead = broken.find((pod) => !view.running.includes(pod.broker))
  if (dead !== undefined) return restart(dead, 'its broker is down already')

  // Wait for a terminating pod first. Its broker can still be in sync, so stopping another one would wrongly look safe.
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
  const blocker = await view.stopBlocker(pod.broker)
  return blocker === undefined ? restart(pod, 'writes continue without it') : wait(blocker)
}
