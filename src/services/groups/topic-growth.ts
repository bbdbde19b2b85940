// Checks the limits of groups before their topic grows. Afterwards it is too late, because partitions cannot be removed.
import { hasCode, ignoreExpected, SynodError } from '../../base/errors.ts'
import type { ShardLeadership } from './coordinator/leadership.ts'
import type { ConsumerGroup } from './machine/state.ts'
import type { ConsumerGroups } from './port/groups.ts'
import { CONSUMER_LIMITS } from './port/kafka-consumers.ts'
import { GROUP_LIMITS } from './port/settings.ts'
import type { ShardRouter } from './shard-router.ts'

/** A reservation outlasts the change of the metadata, and the time until the coordinator has learned of it. */
const RESERVED_MS = 30_000

interface Growth {
  readonly request: string
  readonly topicId: string
  /** The topic's partition count after the change. */
  readonly partitions: number
}

/** The room that one coordinator has promised to growing topics, so that concurrent changes cannot pass a limit together. */
class Reservations {
  readonly #leadership: ShardLeadership
  readonly #byRequest = new Map<string, Growth & { readonly untilMs: number }>()

  constructor(leadership: ShardLeadership) {
    this.#leadership = leadership
  }

  /** Error: 'too-many-groups'. */
  add(growth: Growth): void {
    const { machine, clock } = this.#leadership
    if (machine.groups(growth.topicId).length === 0) return
    for (const [request, { untilMs }] of this.#byRequest) if (untilMs <= clock.nowMs()) this.remove(request)
    const limit = this.#passedLimit(growth)
    if (limit !== undefined)
      throw new SynodError(
        'too-many-groups',
        `The topic's groups cannot follow it to ${growth.partitions} partitions, because ${limit}.`,
        {
          hint: 'Add fewer partitions, or delete groups that are no longer used.',
        },
      )
    this.#byRequest.set(growth.request, { ...growth, untilMs: clock.nowMs() + RESERVED_MS })
  }

  remove(request: string): void {
    this.#byRequest.delete(request)
  }

  #passedLimit(growth: Growth): string | undefined {
    const { machine, host } = this.#leadership
    const planned = new Map(
      machine.topicIds().map((id) => [id, host.topics.byId(id)?.partitions.length ?? 0]),
    )
    for (const { topicId, partitions } of [...this.#byRequest.values(), growth])
      planned.set(topicId, Math.max(partitions, planned.get(topicId) ?? 0))
    const positionsOf = (groups: readonly ConsumerGroup[]) =>
      groups.reduce(
        (sum, { topicId, partitions }) => sum + Math.max(partitions.length, planned.get(topicId)!),
        0,
      )
    if (positionsOf(machine.groups()) > GROUP_LIMITS.partitionsPerShard)
      return `a shard holds at most ${GROUP_LIMITS.partitionsPerShard} positions`
    const hasMembers = ({ members }: ConsumerGroup) => members.size > 0
    const isTooWide = ({ name }: ConsumerGroup) =>
      machine.kafka.groups.get(name)?.protocol === 'consumer' &&
      positionsOf(machine.named(name).filter(hasMembers)) > CONSUMER_LIMITS.partitionsPerGroup
    return machine.groups(growth.topicId).filter(hasMembers).some(isTooWide)
      ? `a Kafka group of KIP-848 has at most ${CONSUMER_LIMITS.partitionsPerGroup} partitions`
      : undefined
  }
}

export function growthGuard(shards: ShardRouter, newId: () => string): ConsumerGroups['withRoom'] {
  const reservations = new WeakMap<ShardLeadership, Reservations>()
  const reserve = shards.define('groups.reserve', 'idempotent', ({ leadership }, growth: Growth) => {
    if (!reservations.has(leadership)) reservations.set(leadership, new Reservations(leadership))
    reservations.get(leadership)!.add(growth)
  })
  const release = shards.define('groups.release', 'idempotent', ({ leadership }, request: string) =>
    reservations.get(leadership)?.remove(request),
  )
  return async (topic, partitions, holder, grow) => {
    if (partitions <= Math.max(topic.partitions.length, GROUP_LIMITS.partitionsOfSmallGroup)) return grow()
    const all = await shards.all()
    const growth = { request: newId(), topicId: topic.id, partitions }
    let isKept = false
    try {
      // Ask in a fixed order, so that two changes cannot each take the room that the other one lacks.
      for (const shard of all) await shards.limited(shard, reserve, growth, holder)
      const after = await grow()
      isKept = after.partitions.length >= partitions
      return after
    } catch (error) {
      isKept = hasCode(error, 'outcome-unknown')
      throw error
    } finally {
      if (!isKept)
        await Promise.all(
          all.map((shard) => shards.limited(shard, release, growth.request, holder).catch(ignoreExpected)),
        )
    }
  }
}
