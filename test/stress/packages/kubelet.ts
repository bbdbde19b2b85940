import { rmSync } from 'node:fs'
import type { TestContext } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { mainPidOf, type Containers } from './containers.ts'
import { API_PORT, CONTROL, type ControlPlane } from './control-plane.ts'
import {
  expand,
  NAMESPACE,
  variablesOf,
  volumeFolder,
  type Data,
  type PodContainer,
  type PodSpec,
} from './pod.ts'
import { outputOf, type Started } from './processes.ts'

export interface Pod {
  readonly metadata: {
    readonly name: string
    readonly uid: string
    readonly labels: Readonly<Record<string, string>>
    readonly deletionTimestamp?: string
  }
  readonly spec: PodSpec
  readonly status: {
    readonly phase: string
    readonly conditions?: readonly { type: string; status: string }[]
  }
}

interface Running {
  readonly name: string
  readonly process: Started
  /** Runs another command in the container. */
  readonly exec: (command: readonly string[]) => Started
  code?: number | null
}

export const OBJECTS = `/api/v1/namespaces/${NAMESPACE}`

export function isReady({ status }: Pod): boolean {
  return status.conditions?.some((each) => each.type === 'Ready' && each.status === 'True') === true
}

/** Stands in for the scheduler and the kubelets: runs pod N on host N, probes it, and reports its status. */
export class Kubelet {
  /** The containers on these hosts are stopped, and do not start. */
  readonly downHosts = new Set<string>()
  /** The names of the pods that were deleted, in order. */
  readonly deleted: string[] = []
  readonly #t: TestContext
  readonly #plane: ControlPlane
  readonly #containers: Containers
  /** By the uid of the pod. */
  readonly #running = new Map<string, Running>()
  readonly #claims = new Map<string, string>()
  #lastError: unknown

  constructor(t: TestContext, plane: ControlPlane, containers: Containers) {
    this.#t = t
    this.#plane = plane
    this.#containers = containers
  }

  /** Keeps the pods running as long as `scenario` does. */
  async during(scenario: () => Promise<void>): Promise<void> {
    const over = new AbortController()
    const loop = async () => {
      for (; !over.signal.aborted; await delay(500))
        await this.#round().catch((error: unknown) => (this.#lastError = error))
    }
    const looping = loop()
    try {
      await scenario()
    } catch (error) {
      for (const { name, process } of this.#running.values())
        this.#t.diagnostic(`${name}: ${(process.out() + process.err()).slice(-2_000)}`)
      this.#t.diagnostic(`The last error of the kubelet: ${String(this.#lastError)}`)
      throw error
    } finally {
      over.abort()
      await looping
    }
  }

  async pods(): Promise<Pod[]> {
    return (await this.#plane.call<{ items: Pod[] }>('GET', `${OBJECTS}/pods`)).items
  }

  /** The newest container of a pod whose name starts like this. */
  container(name: string): Running {
    return [...this.#running.values()].findLast((each) => each.name.startsWith(name))!
  }

  loseVolumes(): void {
    for (const folder of this.#claims.values()) rmSync(folder, { recursive: true })
    this.#claims.clear()
  }

  async #round(): Promise<void> {
    for (const pod of await this.pods()) await this.#sync(pod)
  }

  async #sync(pod: Pod): Promise<void> {
    const { name, uid, labels, deletionTimestamp } = pod.metadata
    const path = `${OBJECTS}/pods/${name}`
    const host = labels['apps.kubernetes.io/pod-index'] ?? CONTROL
    if (pod.spec.nodeName === undefined)
      return this.#plane.call('POST', `${path}/binding`, {
        // Since Kubernetes 1.35, the API server copies this label from the node.
        metadata: { name, labels: { 'topology.kubernetes.io/zone': `copied-${host}` } },
        target: { name: `node-${host}` },
      })
    const running = this.#running.get(uid)
    const isUp = running !== undefined && running.code === undefined
    const isJob = host === CONTROL
    const mustStop = deletionTimestamp !== undefined || this.downHosts.has(host)
    if (mustStop && isUp) return void process.kill(mainPidOf(running.process), isJob ? 'SIGKILL' : 'SIGTERM')
    if (deletionTimestamp !== undefined) {
      await this.#plane.call('DELETE', path, { gracePeriodSeconds: 0, preconditions: { uid } })
      if (!isJob) this.deleted.push(name)
      return
    }
    if (!isUp && !mustStop && !(isJob && running !== undefined)) await this.#start(pod, host)
    const phase =
      !isJob || running?.code === undefined ? 'Running' : running.code === 0 ? 'Succeeded' : 'Failed'
    const passes = isUp && (await this.#probe(pod.spec.containers[0]!, host))
    if (phase === pod.status.phase && passes === isReady(pod)) return
    const conditions = [{ type: 'Ready', status: passes ? 'True' : 'False', lastTransitionTime: new Date() }]
    await this.#plane.call('PATCH', `${path}/status`, { status: { phase, conditions } })
  }

  async #probe({ readinessProbe, ports }: PodContainer, host: string): Promise<boolean> {
    if (readinessProbe === undefined) return true
    const { path, port } = readinessProbe.httpGet
    const { containerPort } = ports.find(({ name }) => name === port)!
    const url = `http://${this.#containers.addressOf(host)}:${containerPort}${path}`
    return this.#plane.send('GET', url).then(
      () => true,
      () => false,
    )
  }

  async #start({ metadata: { name, uid, labels }, spec }: Pod, host: string): Promise<void> {
    const list = async (kind: string): Promise<Data[]> => {
      const { items } = await this.#plane.call<{ items: Data[] }>('GET', `${OBJECTS}/${kind}s`)
      return items.map((item) => ({ ...item, kind }))
    }
    const objects = [...(await list('configmap')), ...(await list('secret'))]
    const tokenPath = `${OBJECTS}/serviceaccounts/${spec.serviceAccountName}/token`
    const { status } = await this.#plane.call<{ status: { token: string } }>('POST', tokenPath, { spec: {} })
    const folders = new Map<string, string>()
    for (const volume of spec.volumes) {
      const claim = volume.persistentVolumeClaim?.claimName
      const folder = this.#claims.get(claim ?? '') ?? volumeFolder(this.#t, volume, objects, status.token)
      if (claim !== undefined) this.#claims.set(claim, folder)
      folders.set(volume.name, folder)
    }
    const run = (
      container: PodContainer,
      command = [...(container.command ?? ['synod']), ...container.args],
    ) => {
      const env = {
        KUBERNETES_SERVICE_HOST: this.#containers.addressOf(CONTROL),
        KUBERNETES_SERVICE_PORT: String(API_PORT),
        ...variablesOf(container, { labels, nodeName: spec.nodeName }, objects),
      }
      const mounts = container.volumeMounts.map((mount) => ({
        source: folders.get(mount.name)!,
        target: mount.mountPath,
        isReadOnly: mount.readOnly === true,
      }))
      return this.#containers.start({ host, command: command.map((word) => expand(word, env)), env, mounts })
    }
    for (const container of spec.initContainers ?? []) await outputOf(run(container))
    const main = spec.containers[0]!
    const running: Running = { name, process: run(main), exec: (command) => run(main, [...command]) }
    void running.process.ended.then((code) => (running.code = code))
    this.#running.set(uid, running)
  }
}
