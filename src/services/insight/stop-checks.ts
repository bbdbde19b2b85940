import type { Registry } from '../../replication/hosting/registry.ts'
import { json, type Call } from '../../replication/routing/call.ts'
import type { Router } from '../../replication/routing/router.ts'
import type { Clock } from '../../base/time/clock.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import { Throttle } from '../../base/time/throttle.ts'
import { CONTROLLER_GROUP, type BrokerId, type GroupId } from '../../base/ids.ts'
import { inSyncNeeded } from '../../base/majority.ts'
import { IMPACTS, type Impact, type MemberStatus, type StopCheck } from '../../base/status.ts'
import { isInternalTopic } from '../../base/topic.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'

const ASK_TIMEOUT_MS = 1_000
const EXAMPLES_MAX = 10

type LedGroup = readonly [group: GroupId, voters: BrokerId[], inSync: BrokerId[]]
type Claims = ReadonlyMap<GroupId, readonly LedGroup[]>

interface Parts {
  readonly router: Router
  readonly registry: Registry
  readonly metadata: Metadata
  readonly clock: Clock
  readonly brokers: () => readonly MemberStatus[]
}

/** Tells whether writes would continue without a broker. It asks all leaders, because only they know who is in sync. */
export class StopChecks {
  readonly #parts: Parts
  readonly #call: Call<undefined, LedGroup[]>
  readonly #throttle: Throttle
  readonly #claims = sharedRun(() => this.#throttle.run(() => this.#askLeaders()))

  constructor(parts: Parts) {
    this.#parts = parts
    this.#throttle = new Throttle(parts.clock)
    this.#call = parts.router.calls.define({
      name: 'led-groups',
      request: json(),
      reply: json(),
      effect: () => 'read-only',
      run: () => this.#ledGroups(),
    })
  }

  async check(broker: BrokerId): Promise<StopCheck> {
    const claims = await this.#claims()
    return this.#throttle.run(() => this.#judge(broker, claims))
  }

  #judge(broker: BrokerId, claims: Claims): StopCheck {
    const { metadata, brokers } = this.#parts
    // The replicas of an idle partition stay in sync even on a broker that is shutting down, or whose disk hangs.
    const alive = brokers().filter(({ state }) => state === 'alive')
    const withRoom = new Set(alive.flatMap(({ id, disk }) => (disk === 'ok' ? id : [])))
    const remaining = new Set([...withRoom, ...alive.flatMap(({ id, disk }) => (disk === 'full' ? id : []))])
    remaining.delete(broker)
    const impactOn = (group: GroupId, isPlaced: boolean, minInSync: number | null): Impact => {
      const impacts = claims.get(group)?.map(([, voters, inSync]): Impact => {
        if (!voters.includes(broker)) return 'none'
        const left = inSync.filter((id) => remaining.has(id))
        // A broker with a full disk votes, but accepts no records as a leader.
        const isLastWithRoom = withRoom.has(broker) && !left.some((id) => withRoom.has(id))
        if (isLastWithRoom && group !== CONTROLLER_GROUP) return 'stops'
        const spare = left.length - inSyncNeeded(voters.length, minInSync)
        return spare < 0 ? 'stops' : spare === 0 ? 'no-spare' : 'spare'
      })
      return impacts?.reduce(worse) ?? (isPlaced ? 'unknown' : 'none')
    }

    const partitionCounts = { none: 0, spare: 0, 'no-spare': 0, unknown: 0, stops: 0 }
    const examples: StopCheck['examples'][number][] = []
    let internalTopics: Impact = 'none'
    for (const { name, partitions, config } of metadata.topics()) {
      for (const { partition, group, replicas } of partitions) {
        const impact = impactOn(group, replicas.includes(broker), config.minInSync)
        if (isInternalTopic(name)) {
          internalTopics = worse(internalTopics, impact)
          continue
        }
        partitionCounts[impact]++
        if (!isSafe(impact) && examples.length < EXAMPLES_MAX)
          examples.push({ topic: name, partition, impact, replicaCount: replicas.length })
      }
    }
    // A broker that lags behind the metadata cannot judge the partitions that it does not know yet.
    const isBehind = [...claims.keys()].some(
      (group) => group !== CONTROLLER_GROUP && metadata.groupStatus(group) === 'unknown',
    )
    const onMetadata = worse(impactOn(CONTROLLER_GROUP, true, null), isBehind ? 'unknown' : 'none')
    return {
      isSafe: isSafe(onMetadata) && isSafe(internalTopics) && examples.length === 0,
      metadata: onMetadata,
      internalTopics,
      partitionCounts,
      examples,
    }
  }

  /** A deposed leader may not know it yet, so a group can have several claims. An older broker makes none. */
  async #askLeaders(): Promise<Claims> {
    const { router, brokers } = this.#parts
    const context = { group: CONTROLLER_GROUP, timeoutMs: ASK_TIMEOUT_MS }
    const asked = brokers().filter(({ state }) => state !== 'dead')
    const replies = await Promise.all(
      asked.map(({ id }) => router.calls.at(id, this.#call, undefined, context).catch(() => [])),
    )
    const claims = new Map<GroupId, LedGroup[]>()
    for (const led of replies.flat()) claims.set(led[0], [...(claims.get(led[0]) ?? []), led])
    return claims
  }

  #ledGroups(): LedGroup[] {
    const moment = this.#parts.clock.moment()
    return this.#parts.registry.led().map(({ group, paxos }) => {
      const voters = paxos.configuration.voters.map(({ broker }) => broker)
      const inSync = paxos.progress(moment).filter((each) => each.inSync && voters.includes(each.broker))
      return [group, voters, inSync.map(({ broker }) => broker)]
    })
  }
}

function worse(one: Impact, other: Impact): Impact {
  return IMPACTS.indexOf(one) > IMPACTS.indexOf(other) ? one : other
}

function isSafe(impact: Impact): boolean {
  return impact !== 'stops' && impact !== 'unknown'
}
