import { setMaxListeners } from 'node:events'
import { CLUSTER_OWNER, BY_OPERATOR } from '../../support/operator.ts'
import type { GroupStatus } from '../../../src/services/groups/port/status.ts'
import type { StoredRecord } from '../../../src/services/log/port/record.ts'
import type { Topic } from '../../../src/base/topic.ts'
import type { Random } from '../../support/random.ts'
import { beginFaults } from '../harness/faults.ts'
import { PROGRESS_MAX_MS, type Runner } from '../harness/runner.ts'
import type { Clients } from '../brokers/clients/clients.ts'
import { changesMembers } from '../brokers/swarm.ts'
import type { Workload } from '../brokers/world.ts'
import { Caller, type Stage } from './clients/caller.ts'
import { churn } from './clients/churn.ts'
import { GroupAdministrator } from './clients/group-administrator.ts'
import { Member } from './clients/member.ts'
import { Worker } from './clients/worker.ts'
import { GROUP_FAULTS, type GroupsContext } from './faults.ts'
import {
  checkDeadLetters,
  checkHistory,
  checkOutputs,
  hasCaughtUp,
  whyNotBalanced,
  whyNotClean,
} from './oracles/final-checks.ts'
import { ShardObserver } from './oracles/shard-observer.ts'
import { SELECTIONS, SparseTopic } from './sparse-topic.ts'
import { hasGaps, LEASE_MS, type Style } from './swarm.ts'
import { OUTPUT_TOPIC, TestedGroup } from './tested-group.ts'

/** The time limit for creating the groups on a lossy network, and for working off their backlog after the faults. */
const CATCH_UP_MAX_MS = 120_000
const STATUS_EVERY_MS = 1_000
const LINEARIZABLE = { consistency: 'linearizable' } as const

interface Team {
  readonly group: TestedGroup
  readonly members: readonly Member[]
  /** The last status since the producers have stopped. */
  status?: GroupStatus | undefined
}

/** Adds consumer groups to a run. They consume the records of its ordinary producers. */
export class GroupsWorkload implements Workload {
  readonly statistics = { 'records processed': 0, 'done twice': 0 }
  readonly observer: ShardObserver
  readonly #stage: Stage
  readonly #runner: Runner
  readonly #random: Random
  readonly #caller: Caller
  readonly #groups = new Map<string, TestedGroup>()
  readonly #teams: Team[] = []
  readonly #over = new AbortController()
  #sparse: SparseTopic | undefined
  #outputTopic: Topic | undefined
  #isFinishing = false

  constructor(clients: Clients, runner: Runner, injected: Set<string>, random: Random) {
    setMaxListeners(0, this.#over.signal)
    this.#stage = {
      context: clients.context as GroupsContext,
      clients,
      injected,
      running: new Set(),
      over: this.#over.signal,
    }
    this.#runner = runner
    this.#random = random
    this.#caller = new Caller('director', this.#stage, random)
    this.observer = new ShardObserver(this.#stage, this.#groups)
  }

  async begin(): Promise<void> {
    const { context, injected } = this.#stage
    this.#caller.spawn('setup', this.#setUp())
    // An operator may drain a broker, which prevents new topics until the fault phase is over.
    if (context.swarm.isFormedFirst && !changesMembers(context.swarm))
      await this.#runner.until(CATCH_UP_MAX_MS, () => this.#whyNotCreated())
    beginFaults(GROUP_FAULTS, context, this.#random.fork('faults'), injected)
  }

  async finish(): Promise<void> {
    const runner = this.#runner
    const { running } = this.#stage
    this.#isFinishing = !hasGaps(this.#stage.context.swarm)
    await runner.until(PROGRESS_MAX_MS, () => this.#whyNotCreated())
    if (this.#sparse !== undefined) await runner.finish(this.#sparse.produced)
    this.#isFinishing = true
    await runner.until(2 * PROGRESS_MAX_MS, () => this.#whyNotBalanced(), 'G10')
    await runner.until(CATCH_UP_MAX_MS, () => this.#whyBehind())
    await this.#checkMembersStay()
    this.#over.abort()
    await runner.until(
      PROGRESS_MAX_MS,
      () => [...running].map(({ name }) => `${name} waits`).at(-1),
      'answer',
    )
    await runner.until(PROGRESS_MAX_MS, () => whyNotClean(this.#stage, this.observer.groups()), 'idle')
    await runner.finish(this.#checkResults())
  }

  async #setUp(): Promise<void> {
    const caller = this.#caller
    const { swarm } = this.#stage.context
    if (hasGaps(swarm))
      this.#sparse = await SparseTopic.create(new Caller('sparse', this.#stage, this.#random))
    const topic =
      this.#sparse?.topic ??
      (await caller.insist('find the topic', ({ topics }) => topics.find(swarm.consumedTopic)))
    if (swarm.hasOutputs || swarm.hasDeadLetters) {
      const spec = { partitions: 1, replicationFactor: undefined, config: {} }
      this.#outputTopic = (
        await caller.insist(
          'create the output topic',
          ({ topics }) => topics.create(OUTPUT_TOPIC, spec, BY_OPERATOR),
          {
            expected: ['not-enough-brokers'],
          },
        )
      ).topic
    }
    await Promise.all(swarm.styles.map((style, index) => this.#startTeam(`${style}-${index}`, style, topic)))
    if (swarm.hasChurn) await churn(new Caller('churn', this.#stage, this.#random))
  }

  async #startTeam(name: string, style: Style, topic: Topic): Promise<void> {
    const stage = this.#stage
    const group = new TestedGroup(name, style, topic, this.#sparse, stage)
    const { mode, config } = group
    const kind = stage.context.swarm.selection
    const selection = kind && SELECTIONS[kind]
    if (kind !== undefined) stage.injected.add(`selection: ${kind}`)
    this.#groups.set(name, group)
    const created = await this.#caller.insist(
      `create ${name}`,
      (ports) =>
        ports.groups.create(group.refAt(ports), {
          mode,
          selection,
          config,
          deadLetterOwner: CLUSTER_OWNER,
          starts: [],
        }),
      { expected: changesMembers(stage.context.swarm) ? ['not-enough-brokers'] : [] },
    )
    group.revision = created.group.revision
    const members: Member[] = []
    for (let index = 0; index < stage.context.swarm.clientsPerGroup; index++) {
      const caller = new Caller(`${name}-c${index}`, stage, this.#random)
      const client =
        style === 'members' || (style === 'mixed' && index === 0)
          ? new Member(caller, group)
          : new Worker(caller, group)
      if (client instanceof Member) members.push(client)
      caller.spawn('run', client.run())
    }
    const team = { group, members }
    this.#teams.push(team)
    stage.injected.add(style)
    this.#caller.spawn(`administer ${name}`, this.#administer(team))
  }

  /** After the faults, the administrator dismisses parked records, because they can fill `maxOpen`. */
  async #administer(team: Team): Promise<void> {
    const caller = new Caller(`${team.group.name}-admin`, this.#stage, this.#random)
    const administrator = new GroupAdministrator(caller, team.group)
    await administrator.run()
    while (!this.#stage.over.aborted) {
      if (this.#isFinishing) team.status = (await administrator.describe()) ?? team.status
      if (team.status !== undefined && team.status.parked > 0) await administrator.dismissAll()
      await caller.sleep(STATUS_EVERY_MS)
    }
  }

  #whyNotCreated(): string | undefined {
    return this.#teams.length < this.#stage.context.swarm.styles.length ? 'a group is not created' : undefined
  }

  #whyBehind(): string | undefined {
    const behind = this.#teams.find(({ status }) => status === undefined || !hasCaughtUp(status))
    return behind && `${behind.group.name} is behind: ${JSON.stringify(behind.status)}`
  }

  #whyNotBalanced(): string | undefined {
    const states = this.observer.groups()
    return this.#teams
      .map(({ group, members }) =>
        whyNotBalanced(
          states.find(({ name }) => name === group.name)!,
          members,
        ),
      )
      .find((reason) => reason !== undefined)
  }

  /** G9: without faults, the members keep their partitions for longer than a lease. */
  async #checkMembersStay(): Promise<void> {
    const { queue } = this.#stage.context
    const members = this.#teams.flatMap((team) => team.members)
    const whyNotStable = (): string | undefined => {
      const owned = members.flatMap(({ connection }) => [...(connection?.owned.values() ?? [])])
      const isStable = owned.every(({ sinceMs }) => queue.nowMs - sinceMs > 1.2 * LEASE_MS)
      return isStable
        ? (this.#whyNotBalanced() ?? this.#whyBehind())
        : 'live members keep losing their partitions'
    }
    await this.#runner.until(PROGRESS_MAX_MS, whyNotStable, 'G9')
  }

  async #checkResults(): Promise<void> {
    const stage = this.#stage
    const stored = await this.#takeOutputs()
    const logStarts = await this.#caller.insist('find the log starts', async ({ topics, log }) => {
      const topic = (await topics.find(this.#teams[0]!.group.topic.name, { linearizable: true }))!
      return Promise.all(
        topic.partitions.map(({ partition }) =>
          log.resolve(topic, partition, { kind: 'earliest' }, LINEARIZABLE),
        ),
      )
    })
    const gaps = (await this.#sparse?.takeGaps()) ?? []
    for (const { group, status } of this.#teams) {
      const { partitions, lost } = status!
      if (lost > 0) stage.injected.add('records lost')
      group.history.push({
        type: 'end',
        ends: partitions.map(({ nextOffset }) => nextOffset),
        logStarts,
        gaps,
        lost,
      })
      const { records, doneTwice } = checkHistory(stage, group)
      this.statistics['records processed'] += records
      this.statistics['done twice'] += doneTwice
      checkOutputs(stage, group, stored, { logStarts, gaps })
      checkDeadLetters(stage, group, stored)
    }
  }

  /** Reads the output topic and deletes it, because the oracles of plain topics do not know its records. */
  async #takeOutputs(): Promise<StoredRecord[]> {
    const topic = this.#outputTopic
    const stored: StoredRecord[] = []
    if (topic === undefined) return stored
    const page = {
      partition: 0,
      recordsMax: 1e6,
      bytesMax: 1e9,
      waitMs: 0,
      signal: undefined,
      freshness: LINEARIZABLE,
    }
    for (let end = Infinity; stored.length < end;) {
      const read = await this.#caller.insist('read the outputs', (ports) =>
        ports.log.read({
          ...page,
          topic: this.#stage.clients.asKnownTo(ports, topic),
          fromOffset: stored.length,
        }),
      )
      stored.push(...read.batches.flatMap(({ records }) => records))
      end = read.highWatermark
    }
    await this.#caller.insist('delete the outputs', async ({ topics }) => {
      if (await topics.find(OUTPUT_TOPIC, { linearizable: true }))
        await topics.delete(OUTPUT_TOPIC, undefined, BY_OPERATOR)
      return true
    })
    return stored
  }
}
