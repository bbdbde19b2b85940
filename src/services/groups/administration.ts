import { hash } from 'node:crypto'
import { configError, groupConfigDiffers, hasCode, overloaded, withSideEffects } from '../../base/errors.ts'
import type { Holder } from '../../base/pools/holder.ts'
import { withStartDeadline } from '../../replication/routing/call.ts'
import type {
  AlteredGroup,
  ConsumerGroups,
  DeadLetterOwnership,
  GroupChange,
  GroupCopy,
  GroupRef,
  RecordQuery,
} from './port/groups.ts'
import { defaultGroupConfig, groupConfigProblem, groupDifferences, groupSettings } from './port/settings.ts'
import type { GroupInfo, GroupPosition, RecordAction, RecordId, RecordState } from './port/status.ts'
import { requireWhole, requireRestoring } from '../log/port/copy.ts'
import { areDeadLettersStopped, ownedDeadLetters } from './coordinator/dead-letters.ts'
import { groupNotFound, type CoordinatorHost, type GroupKey } from './coordinator/leadership.ts'
import { jobStatus } from './coordinator/reports/job-status.ts'
import { act, listRecords, summarizeErrors, type ActRequest } from './coordinator/reports/record-list.ts'
import { describeGroup } from './coordinator/reports/status.ts'
import { cycleCheck } from './dead-letter-cycles.ts'
import { GroupCreator } from './group-creator.ts'
import type { AlterCommand, CreateCommand, DeleteCommand } from './machine/commands.ts'
import { encodeProgress } from './machine/progress.ts'
import { mayExpire } from './machine/kafka/expiry.ts'
import { CREATE_REQUEST_PREFIX } from './machine/state.ts'
import { groupInfo } from './machine/queries.ts'
import { groupKey, type ShardRouter } from './shard-router.ts'

type GroupSpec = Parameters<ConsumerGroups['create']>[1]

const ALTER_ATTEMPTS_MAX = 20

function defineCalls(shards: ShardRouter) {
  return {
    find: shards.define('groups.find', 'read-only', async ({ leadership }, key: GroupKey) => {
      await leadership.confirm()
      return leadership.find(key) && groupInfo((await leadership.view(key)).group)
    }),
    copy: shards.define(
      'groups.copy',
      'read-only',
      async ({ leadership }, key: GroupKey): Promise<GroupCopy> => {
        await leadership.confirm()
        const { group } = await leadership.view(key)
        const { mode, selection, config, paused, positions } = groupInfo(group)
        const progress = encodeProgress(group, leadership.time.atMs())
        return {
          mode,
          selection,
          config,
          paused,
          positions,
          createdByKafka: mayExpire(group),
          ...(areDeadLettersStopped(leadership.host, group, key.topic) && { deadLettersStopped: true }),
          progress,
        }
      },
    ),
    describe: shards.define('groups.describe', 'read-only', describeGroup),
    lag: shards.define('groups.lag', 'read-only', async ({ leadership, lagSamples }, key: GroupKey) =>
      lagSamples.of((await leadership.view(key)).group),
    ),
    records: shards.define(
      'groups.records',
      'read-only',
      (coordinator, [key, query]: [GroupKey, RecordQuery]) => listRecords(coordinator, key, query),
    ),
    job: shards.define('groups.job', 'read-only', ({ leadership }, [key, id]: [GroupKey, RecordId]) =>
      jobStatus(leadership, key, id),
    ),
    errors: shards.define(
      'groups.errors',
      'read-only',
      (coordinator, [key, state]: [GroupKey, RecordState]) => summarizeErrors(coordinator, key, state),
    ),
    owned: shards.define('groups.owned-dead-letters', 'read-only', ({ leadership }, ownerGroup: string) =>
      ownedDeadLetters(leadership, ownerGroup),
    ),
    alter: shards.define('groups.alter', 'idempotent', ({ leadership }, command: AlterCommand) =>
      leadership.submit(command),
    ),
    act: withStartDeadline(shards.define('groups.act', 'idempotent', act)),
    delete: shards.define('groups.delete', 'idempotent', async ({ leadership }, command: DeleteCommand) => {
      await leadership.submit(command).catch((error: unknown) => {
        // Treat a missing group as success. It existed just before this call, so this is probably a retry of a delete that succeeded.
        if (!hasCode(error, 'group-not-found')) throw error
      })
    }),
  }
}

/**
 * Creates, inspects and changes groups. A change first looks up the group's id, so that a delayed request cannot reach
 * a newer group with the same name. Its client must still wait after that lookup.
 */
export class Administration {
  readonly #shards: ShardRouter
  readonly #host: CoordinatorHost
  readonly #creator: GroupCreator
  readonly #checkCycle: ReturnType<typeof cycleCheck>
  readonly #calls: ReturnType<typeof defineCalls>

  constructor(shards: ShardRouter, host: CoordinatorHost) {
    this.#shards = shards
    this.#host = host
    this.#creator = new GroupCreator(shards)
    this.#checkCycle = cycleCheck(shards)
    this.#calls = defineCalls(shards)
  }

  async create(ref: GroupRef, spec: GroupSpec): ReturnType<ConsumerGroups['create']> {
    const existing = await this.find(ref)
    if (existing === undefined) requireWhole(ref.topic)
    const result =
      existing === undefined ? await this.#createNew(ref, spec) : { group: existing, created: false }
    const differences = result.created ? [] : groupDifferences(spec, result.group)
    if (differences.length > 0) throw groupConfigDiffers(ref.name, differences)
    return result
  }

  roomFor(topic: GroupRef['topic']): Promise<number> {
    return this.#creator.roomFor(topic.id)
  }

  async find(ref: GroupRef): Promise<GroupInfo | undefined> {
    try {
      const group = await this.#shards.call(ref, this.#calls.find, groupKey(ref))
      // Fill in defaults for the settings that a coordinator of an older version does not know.
      return group && { ...group, config: groupSettings.merge(defaultGroupConfig(group.mode), group.config) }
    } catch (error) {
      if (!hasCode(error, 'group-not-found')) throw error
      return undefined
    }
  }

  async copyOf(ref: GroupRef): Promise<GroupCopy> {
    return this.#shards.call(ref, this.#calls.copy, groupKey(ref))
  }

  async restore(ref: GroupRef, copy: GroupCopy & DeadLetterOwnership): Promise<GroupInfo> {
    const { topic, holder } = ref
    requireRestoring(topic)
    const starts: GroupPosition[] = []
    const ends: GroupPosition[] = []
    for (const { partition, nextOffset } of copy.positions) {
      // Look up the log end only for partitions that exist. `#createNew` rejects any other partition later.
      const end =
        partition < topic.partitions.length
          ? await this.#host.log.resolve(
              topic,
              partition,
              { kind: 'latest' },
              { consistency: 'linearizable' },
              holder,
            )
          : 0
      ends.push({ partition, nextOffset: end })
      starts.push({ partition, nextOffset: Math.min(nextOffset, end) })
    }
    const wasDeleted = await this.delete(ref, undefined).then(
      () => true,
      (error: unknown) => {
        if (!hasCode(error, 'group-not-found')) throw error
      },
    )
    const { paused, progress, createdByKafka } = copy
    const request = `${createdByKafka ? CREATE_REQUEST_PREFIX : ''}${this.#host.newId()}`
    const { group, created } = await this.#createNew(
      ref,
      { ...copy, starts },
      { request, restored: { paused, progress, ends } },
    ).catch((error: unknown) => {
      throw wasDeleted ? withSideEffects('The earlier copy of the group is deleted', error) : error
    })
    if (created) return group
    throw overloaded(`Another request is restoring group '${ref.name}' at the same time.`)
  }

  describe(ref: GroupRef) {
    return this.#shards.call(ref, this.#calls.describe, groupKey(ref))
  }

  lagSamples(ref: GroupRef) {
    return this.#shards.call(ref, this.#calls.lag, groupKey(ref))
  }

  async deadLettersOwnedBy(ownerGroup: string, holder: Holder) {
    const asking = (await this.#shards.all()).map((shard) =>
      this.#shards.limited(shard, this.#calls.owned, ownerGroup, holder),
    )
    return (await Promise.all(asking)).flat()
  }

  /** Changes a group. The command always names the expected revision, so that a delayed duplicate cannot undo a later change. */
  async alter(ref: GroupRef, change: GroupChange, ifRevision: number | undefined): Promise<AlteredGroup> {
    await this.#host.ends.check(ref.topic, change.seek ?? [])
    await this.#checkCycle(ref.topic, change.config?.deadLetterTopic)
    for (let attempt = 0; attempt < ALTER_ATTEMPTS_MAX; attempt++) {
      const { id, revision } = await this.#mustFind(ref)
      ref.holder?.checkAwaited?.()
      const target = { group: id, request: this.#host.newId(), ifRevision: ifRevision ?? revision }
      try {
        return await this.#shards.call(ref, this.#calls.alter, { ...change, kind: 'alter', ...target })
      } catch (error) {
        if (ifRevision !== undefined || !hasCode(error, 'etag-mismatch')) throw error
      }
    }
    throw overloaded(`Too many clients are changing group '${ref.name}' at once.`)
  }

  async delete(ref: GroupRef, ifRevision: number | undefined): Promise<void> {
    const { id } = await this.#mustFind(ref)
    ref.holder?.checkAwaited?.()
    await this.#shards.call(ref, this.#calls.delete, { kind: 'delete', group: id, ifRevision })
  }

  records(ref: GroupRef, query: RecordQuery) {
    return this.#shards.call(ref, this.#calls.records, [groupKey(ref), query])
  }

  job(ref: GroupRef, record: RecordId) {
    return this.#shards.call(ref, this.#calls.job, [groupKey(ref), record])
  }

  errors(ref: GroupRef, state: RecordState) {
    return this.#shards.call(ref, this.#calls.errors, [groupKey(ref), state])
  }

  async act(
    ref: GroupRef,
    action: RecordAction,
    records: ActRequest['records'],
    idempotencyKey?: string,
  ): Promise<number> {
    const { id } = await this.#mustFind(ref)
    // The id covers the whole request, so that a key that is used again cannot report the result of another action.
    const keyed =
      idempotencyKey && hash('sha256', JSON.stringify([idempotencyKey, action, records]), 'base64url')
    const request = { key: groupKey({ ...ref, id }), request: keyed ?? this.#host.newId(), action, records }
    return (await this.#shards.call(ref, this.#calls.act, request)).changed
  }

  async #createNew(
    ref: GroupRef,
    { mode = 'ordered', selection, config, deadLetterOwner, starts }: GroupSpec,
    more?: Pick<CreateCommand, 'request' | 'restored'>,
  ) {
    const problem = groupConfigProblem(mode, groupSettings.merge(defaultGroupConfig(mode), config))
    if (problem !== undefined) throw configError(problem)
    await this.#host.ends.check(ref.topic, starts)
    await this.#checkCycle(ref.topic, config.deadLetterTopic)
    await this.#shards.create()
    const { topicId, name, partitions } = groupKey(ref)
    const request = this.#host.newId()
    try {
      return await this.#creator.create({
        kind: 'create',
        request,
        topicId,
        name,
        mode,
        selection,
        config,
        deadLetterOwner,
        partitions,
        hasPriorities: ref.topic.config.priorities !== null || undefined,
        starts,
        ...more,
      })
    } catch (error) {
      // Return the group if it exists after all: another client may have just created it, bringing the topic to its group limit.
      const group = hasCode(error, 'too-many-groups') ? await this.find(ref) : undefined
      if (group === undefined) throw error
      return { group, created: false }
    }
  }

  async #mustFind(ref: GroupRef): Promise<GroupInfo> {
    const group = await this.find(ref)
    if (group === undefined) throw groupNotFound(groupKey(ref), ref.id !== undefined)
    return group
  }
}
