import { mapConcurrently } from '../../base/collections.ts'
import { permits } from '../../services/access/requirements.ts'
import { webhookGroup } from '../../services/groups/port/name.ts'
import { allGroupsOf, READS_AT_ONCE } from './state.ts'
import type { PlannedStep, Planning } from './step.ts'

/** Where groups and webhooks send their dead letters, as far as the caller may see them. */
export class DeadLetterRoutes {
  readonly #planning: Planning
  readonly #existing: ReadonlySet<string>
  /** The dead-letter topics, by topic and group. A topic's groups are read when they are first needed. */
  readonly #targets = new Map<string, Map<string, unknown>>()

  private constructor(planning: Planning, existing: ReadonlySet<string>) {
    this.#planning = planning
    this.#existing = existing
  }

  /** Follows the steps in the order of the run, and adds a fault for each that would close a cycle. */
  static async after(
    steps: readonly PlannedStep[],
    planning: Planning,
    existingTopics: ReadonlySet<string>,
  ): Promise<DeadLetterRoutes> {
    const routes = new DeadLetterRoutes(planning, existingTopics)
    for (const step of steps) if (step.action !== 'delete') await routes.#follow(step)
    for (const step of steps) if (step.action === 'delete') await routes.#follow(step)
    return routes
  }

  async targetsOf(topics: readonly string[]): Promise<Set<string>> {
    const all = await mapConcurrently(topics, READS_AT_ONCE, (topic) => this.#groupsOf(topic))
    return new Set(all.flatMap((groups) => [...groups.values()].filter((to) => typeof to === 'string')))
  }

  async #follow({ action, kind, topic, name, changes, path }: PlannedStep): Promise<void> {
    const { file } = this.#planning
    if (topic === undefined || kind === 'schedule') return
    const change = changes?.find(({ field }) => field === 'config.deadLetterTopic')
    if (change === undefined && action !== 'delete') return
    const [to, at] = [change?.to, [...path, 'config', 'deadLetterTopic']]
    if (typeof to === 'string' && !file.hasFaultIn(at) && (await this.#leadsTo(to, topic)))
      file.fault(
        at,
        `Other groups lead the dead letters of ${to} back to ${topic}.`,
        'Choose another topic, or change those groups in an earlier run.',
      )
    else (await this.#groupsOf(topic)).set(kind === 'webhook' ? webhookGroup(name) : name, to)
  }

  async #leadsTo(start: string, end: string): Promise<boolean> {
    const reached = new Set([start])
    for (const topic of reached) for (const next of await this.targetsOf([topic])) reached.add(next)
    return reached.has(end)
  }

  async #groupsOf(topic: string): Promise<Map<string, unknown>> {
    if (!this.#targets.has(topic)) {
      const { cluster, caller } = this.#planning
      const isVisible = this.#existing.has(topic) && permits(caller.grants, 'copy-groups', { topic })
      const groups = isVisible ? await allGroupsOf(cluster, topic) : []
      this.#targets.set(topic, new Map(groups.map(({ name, config }) => [name!, config?.deadLetterTopic])))
    }
    return this.#targets.get(topic)!
  }
}
