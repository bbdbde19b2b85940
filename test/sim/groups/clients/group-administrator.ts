import { BY_OPERATOR } from '../../../support/operator.ts'
import type { GroupChange } from '../../../../src/services/groups/port/groups.ts'
import type { GroupStatus } from '../../../../src/services/groups/port/status.ts'
import { LEASE_MS, type ADMIN_ACTIONS } from '../swarm.ts'
import type { TestedGroup } from '../tested-group.ts'
import type { Caller } from './caller.ts'

const PARTITIONS_MAX = 5

/** Inspects and changes a group while its consumers work. */
export class GroupAdministrator {
  readonly #caller: Caller
  readonly #group: TestedGroup

  constructor(caller: Caller, group: TestedGroup) {
    this.#caller = caller
    this.#group = group
  }

  /** Resolves after the fault phase, when all changes have ended and the group is not paused. */
  async run(): Promise<void> {
    const caller = this.#caller
    const { context } = caller.stage
    const actions: Promise<unknown>[] = []
    while (!context.isHealed) {
      actions.push(
        this.#act(caller.random.pick(context.swarm.adminActions)).catch((error: unknown) =>
          context.failed(error),
        ),
      )
      await caller.sleep(caller.random.between(0, context.swarm.adminEveryMs))
    }
    await Promise.all(actions)
    while (!(await this.#alter({ paused: false, config: { leaseMs: LEASE_MS } }))) await caller.backOff()
  }

  /** Undefined if the call failed. */
  async describe(): Promise<GroupStatus | undefined> {
    const caller = this.#caller
    const group = this.#group
    const { revision } = group
    const startMs = caller.nowMs
    const response = await caller.call('describe', (ports) => ports.groups.describe(group.refAt(ports)))
    if (!('value' in response)) return undefined
    const status = response.value
    caller.stage.context.judge.demand(
      status.revision >= revision,
      'G8',
      () => `${group.name} went back from revision ${revision} to ${status.revision}`,
    )
    group.revision = Math.max(group.revision, status.revision)
    for (const { partition, nextOffset, highWatermark = 0 } of status.partitions) {
      if (group.sparse === undefined)
        caller.stage.clients.histories.reported(group.topic, partition, highWatermark)
      if (group.mode === 'ordered')
        group.history.push({ type: 'position', partition, nextOffset, startMs, endMs: caller.nowMs })
    }
    return status
  }

  /** With a dead-letter topic, only the coordinator dismisses records, so that each dismissed record must have a copy. */
  async dismissAll(): Promise<void> {
    const group = this.#group
    if (group.config.deadLetterTopic === null)
      await this.#caller.call('dismiss', (ports) =>
        ports.groups.act(group.refAt(ports), 'dismiss', { state: 'parked' }),
      )
  }

  async #act(action: (typeof ADMIN_ACTIONS)[number]): Promise<unknown> {
    const { random, stage } = this.#caller
    stage.injected.add(`administrator: ${action}`)
    switch (action) {
      case 'describe':
        return this.describe()
      case 'seek':
        return this.#seek()
      case 'pause':
        await this.#alter({ paused: true })
        await this.#caller.backOff()
        return this.#alter({ paused: false })
      case 'lease':
        return this.#alter({ config: { leaseMs: random.pick([LEASE_MS, 2 * LEASE_MS]) } })
      case 'unpark':
        return this.#group.mode === 'queue' && random.chance(0.5) ? this.#replay() : this.dismissAll()
      case 'remove':
        return this.#removeMember()
      case 'grow':
        return this.#grow()
    }
  }

  #seek(): Promise<boolean> {
    const { random } = this.#caller
    const { topic } = this.#group
    const partition = random.integer(topic.partitions.length)
    const nextOffset = random.integer(this.#group.knownEnd(partition) + 1)
    return this.#alter({ seek: [{ partition, nextOffset }] })
  }

  async #alter(change: GroupChange): Promise<boolean> {
    const caller = this.#caller
    const group = this.#group
    const startMs = caller.nowMs
    const ifRevision = caller.random.chance(0.3) ? group.revision : undefined
    const response = await caller.call(
      `alter ${JSON.stringify(change)}`,
      (ports) => ports.groups.alter(group.refAt(ports), change, ifRevision),
      {
        expected: ifRevision === undefined ? [] : ['etag-mismatch'],
      },
    )
    const revision = 'value' in response ? response.value.group.revision : undefined
    const outcome = 'value' in response ? 'ok' : response.isDefinite ? 'failed' : 'unknown'
    group.revision = Math.max(group.revision, revision ?? 0)
    group.history.push({
      type: 'alter',
      startMs,
      endMs: caller.nowMs,
      outcome,
      seek: change.seek,
      ifRevision,
      revision,
    })
    return outcome === 'ok'
  }

  async #replay(): Promise<void> {
    const group = this.#group
    const parked = await this.#caller.call('list parked', (ports) =>
      ports.groups.records(group.refAt(ports), { state: 'parked', after: undefined, limit: 3 }),
    )
    if (!('value' in parked) || parked.value.records.length === 0) return
    group.history.push({ type: 'replay', records: parked.value.records })
    await this.#caller.call('replay', (ports) =>
      ports.groups.act(group.refAt(ports), 'replay', parked.value.records),
    )
  }

  async #removeMember(): Promise<void> {
    const members = (await this.describe())?.members ?? []
    if (members.length === 0) return
    const { member } = this.#caller.random.pick(members)
    await this.#caller.call(
      `remove ${member}`,
      (ports) => ports.groups.removeMember(this.#group.refAt(ports), member),
      { expected: ['not-found'] },
    )
  }

  async #grow(): Promise<void> {
    const { name, partitions } = this.#group.topic
    if (partitions.length >= PARTITIONS_MAX) return
    this.#caller.stage.clients.topicOracle.maybeAltered(name)
    const response = await this.#caller.call(
      'add a partition',
      ({ topics }) =>
        topics.alter(name, { config: {}, partitions: partitions.length + 1 }, undefined, BY_OPERATOR),
      {
        expected: ['invalid-config', 'etag-mismatch', 'not-enough-brokers'],
      },
    )
    if ('value' in response) this.#group.topic = response.value
  }
}
