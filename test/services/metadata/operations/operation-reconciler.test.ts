import assert from 'node:assert/strict'
import { SynodError } from '../../../../src/base/errors.ts'
import { TaskRunner } from '../../../../src/base/time/background-task.ts'
import { brokerId, storeId, type BrokerId, type GroupId, type ReplicaId } from '../../../../src/base/ids.ts'
import type { MetadataCommand } from '../../../../src/services/metadata/machine/commands.ts'
import type { OperationSpec } from '../../../../src/services/metadata/machine/commands/definition.ts'
import { Metadata } from '../../../../src/services/metadata/machine/metadata.ts'
import {
  CHANGES_MAX,
  OperationReconciler,
} from '../../../../src/services/metadata/operations/operation-reconciler.ts'
import { holdersOf } from '../../../../src/services/metadata/placement/placement-change.ts'
import type { PaxosGroupState } from '../../../../src/replication/routing/inspect.ts'
import { turns, VirtualClock } from '../../../support/virtual-clock.ts'
import { brokerInfo, commandAt, createTopic, formed } from '../command-arbitrary.ts'
import { test } from '../../../support/runner/tiers.ts'

interface Group {
  configuration: number
  voters: readonly ReplicaId[]
}

const replicaOf = (broker: BrokerId): ReplicaId => ({
  broker,
  store: storeId(String(broker).padStart(32, '0')),
})

/** The real metadata, with fake groups that reconfigure at once or not at all. */
class FakeCluster {
  readonly metadata = new Metadata()
  readonly clock = new VirtualClock()
  readonly groups = new Map<GroupId, Group>()
  readonly dead = new Set<number>()
  readonly full = new Set<number>()
  readonly logged: object[] = []
  readonly failures: unknown[] = []
  controllerVoters: readonly ReplicaId[] = []
  controllers: readonly string[] = ['one']
  hasCaughtUp = true
  highestChanging = 0
  replaceAfterMs: number | undefined
  #slot = 0
  #requests = 0

  constructor(brokerCount: number, partitions: readonly (readonly number[])[]) {
    for (const command of formed(brokerCount)) this.run(command)
    this.run(createTopic({ name: 'a', partitions }))
    for (const { group, replicas } of this.metadata.topic('a')!.partitions)
      this.groups.set(group, { configuration: 1, voters: replicas.map(replicaOf) })
    this.controllerVoters = [1, 2, 3].slice(0, brokerCount).map((id) => replicaOf(brokerId(id)))
  }

  run(command: MetadataCommand) {
    const applied = this.metadata.apply(commandAt(++this.#slot, command))
    this.highestChanging = Math.max(this.highestChanging, this.metadata.changing().length)
    return applied
  }

  start(spec: OperationSpec): void {
    const requestId = `r${++this.#requests}`
    const { outcome } = this.run({ kind: 'startOperation', requestId, startedAtMs: 0, spec })
    assert.equal(outcome.kind, 'done', JSON.stringify(outcome))
  }

  /** Starts a reconciler that is active while `name` is a controller. */
  rounds(name: string): OperationReconciler {
    const [isController, voters] = [() => this.controllers.includes(name), () => this.controllerVoters]
    const rounds = new OperationReconciler({
      self: replicaOf(brokerId(1)),
      metadata: this.metadata,
      metadataGroup: {
        get isController() {
          return isController()
        },
        get voterReplicas() {
          return voters()
        },
        submit: async (command) => {
          await Promise.resolve()
          this.run(command)
        },
        reconfigure: async (next) => void (this.controllerVoters = next),
      },
      inspector: { leaderState: async ({ group }) => this.#state(group), at: async () => undefined },
      admin: { reconfigure: ({ group }, next, after) => this.reconfigure(group, next, after) },
      peers: { isVoting: (broker) => !this.dead.has(broker), isFull: (broker) => this.full.has(broker) },
      clock: this.clock,
      wallMs: () => this.clock.nowMs(),
      newId: () => `own${++this.#requests}`,
      config: { replaceAfterMs: this.replaceAfterMs, upgrade: { hold: true, delayMs: 0 } },
      logger: { info: (facts) => void this.logged.push(facts) },
      tasks: new TaskRunner(
        this.clock,
        { set() {} },
        { error: ({ error }) => void this.failures.push(error) },
      ),
      reservations: { reserve: async () => {} },
    })
    rounds.start()
    return rounds
  }

  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += 50) {
      await turns(10)
      this.clock.advance(50)
    }
    await turns(10)
    assert.deepEqual(this.failures, [])
  }

  get commandCount(): number {
    return this.#slot
  }

  get placements() {
    return this.metadata.topic('a')!.partitions
  }

  stateOf(id: string) {
    const { state, stepsDone, stepsTotal } = this.metadata.operation(id)!
    return `${state} ${stepsDone}/${stepsTotal}`
  }

  #state(group: GroupId): PaxosGroupState | undefined {
    const { configuration, voters } = this.groups.get(group)!
    const alive = voters.filter(({ broker }) => !this.dead.has(broker))
    if (alive.length * 2 <= voters.length) return undefined
    const { placement } = this.metadata.partition(group)!
    const isLearning = ({ broker, store }: ReplicaId) => this.metadata.currentStore(broker) !== store
    const inPlace = voters.filter(isLearning).map(({ broker }) => broker)
    const replicas = [...placement.learners, ...inPlace].map((broker) => ({
      broker,
      acceptedSlot: 0,
      lagSlots: 0,
      lagMs: 0,
      inSync: this.hasCaughtUp && !this.dead.has(broker),
      state: 'learner' as const,
    }))
    const about = { isElected: true, sizeBytes: 0, role: 'leader', leader: alive[0]!.broker }
    return { ...about, configuration, voters, replicas } as unknown as PaxosGroupState
  }

  async reconfigure(group: GroupId, voters: readonly ReplicaId[], after: number): Promise<void> {
    await Promise.resolve()
    const state = this.groups.get(group)!
    if (state.configuration !== after) throw new SynodError('etag-mismatch', 'Another one is in force.')
    // Every voter must be a recorded holder, or its copy could be deleted.
    const holders = holdersOf(this.metadata.partition(group)!.placement)
    assert.ok(voters.every(({ broker }) => holders.includes(broker)))
    this.groups.set(group, { configuration: after + 1, voters })
  }
}

const everywhere = (count: number, ...replicas: number[]) => Array.from({ length: count }, () => replicas)
const move = (target: readonly number[], partition = 0): OperationSpec => ({
  kind: 'move-replicas',
  topic: 'a',
  topicId: 't1',
  partition,
  target: target.map(brokerId),
})

test('a partition moves when its new replicas have caught up', async () => {
  const cluster = new FakeCluster(5, [[1, 2, 3]])
  cluster.hasCaughtUp = false
  cluster.rounds('one')
  cluster.start(move([4, 5, 3]))
  await cluster.pass(5_000)
  assert.equal(cluster.stateOf('op1'), 'running 0/2')
  cluster.hasCaughtUp = true
  await cluster.pass(2_000)
  assert.equal(cluster.stateOf('op1'), 'done 2/2')
  assert.deepEqual(cluster.placements[0]!.replicas, [4, 5, 3])
  assert.equal(cluster.placements[0]!.configuration, 2)
})

test('a broker is drained with a bounded number of partitions on their way, then removed', async () => {
  const cluster = new FakeCluster(5, [...everywhere(20, 1, 2, 3), ...everywhere(20, 3, 4, 5)])
  cluster.rounds('one')
  cluster.start({ kind: 'drain-broker', broker: brokerId(3) })
  await cluster.pass(20_000)
  assert.equal(cluster.stateOf('op1'), 'done 40/40')
  assert.equal(cluster.highestChanging, CHANGES_MAX)
  assert.ok(cluster.placements.every(({ replicas }) => !replicas.includes(brokerId(3))))
  cluster.start({ kind: 'remove-broker', broker: brokerId(3), isForced: false })
  await cluster.pass(3_000)
  assert.equal(cluster.stateOf('op2'), 'done 1/1')
  assert.deepEqual(
    cluster.controllerVoters.map(({ broker }) => Number(broker)),
    [1, 2, 4],
  )
})

test('a new controller can take over at any step, even while the old one still runs @long', async () => {
  for (let step = 1; step <= 12; step++) {
    const cluster = new FakeCluster(5, everywhere(10, 1, 2, 3))
    cluster.rounds('one')
    cluster.start({ kind: 'drain-broker', broker: brokerId(2) })
    await cluster.pass(1_000 + step * 50)
    cluster.controllers = ['one', 'two']
    cluster.rounds('two')
    await cluster.pass(step * 50)
    cluster.controllers = ['two']
    await cluster.pass(10_000)
    assert.equal(cluster.stateOf('op1'), 'done 10/10')
    for (const { group, replicas, configuration } of cluster.placements) {
      assert.equal(cluster.groups.get(group)!.configuration, configuration)
      assert.deepEqual(
        cluster.groups
          .get(group)!
          .voters.map(({ broker }) => broker)
          .toSorted(),
        replicas.toSorted(),
      )
    }
  }
})

test('a move that is cancelled while switching returns to the previous replicas', async () => {
  const cluster = new FakeCluster(5, [[1, 2, 3]])
  cluster.start(move([4, 5, 3]))
  const { group } = cluster.placements[0]!
  cluster.run({ kind: 'switchReplicas', operation: 'op1', group })
  cluster.run({ kind: 'cancelOperation', operation: 'op1', atMs: 1 })
  cluster.rounds('one')
  await cluster.pass(3_000)
  assert.equal(cluster.stateOf('op1'), 'cancelled 1/2')
  assert.deepEqual(cluster.placements[0]!.replicas, [1, 2, 3])
  // The extra configuration fences any delayed request to reconfigure.
  assert.equal(cluster.groups.get(group)!.configuration, 2)
  assert.deepEqual(holdersOf(cluster.placements[0]!), [1, 2, 3])
})

test('a replica that was on its way to a broker that is gone goes to another one', async () => {
  const cluster = new FakeCluster(5, [[1, 2, 3]])
  cluster.hasCaughtUp = false
  cluster.rounds('one')
  cluster.start({ kind: 'drain-broker', broker: brokerId(2) })
  await cluster.pass(2_000)
  assert.deepEqual(cluster.placements[0]!.learners, [4])
  cluster.dead.add(4)
  cluster.hasCaughtUp = true
  await cluster.pass(9_000)
  assert.deepEqual(cluster.placements[0]!.learners, [4])
  await cluster.pass(5_000)
  assert.equal(cluster.stateOf('op1'), 'done 1/1')
  assert.deepEqual(cluster.placements[0]!.replicas, [1, 5, 3])
})

test('a move that names a broker that is gone waits for it, and nothing is written meanwhile', async () => {
  const cluster = new FakeCluster(5, [[1, 2, 3]])
  cluster.hasCaughtUp = false
  cluster.rounds('one')
  cluster.start(move([1, 2, 5]))
  await cluster.pass(2_000)
  cluster.dead.add(5)
  const before = cluster.commandCount
  await cluster.pass(60_000)
  assert.equal(cluster.commandCount, before)
  cluster.dead.delete(5)
  cluster.hasCaughtUp = true
  await cluster.pass(2_000)
  assert.equal(cluster.stateOf('op1'), 'done 2/2')
})

test('moves to a dead broker do not block other removals, and end when it is removed by force', async () => {
  const cluster = new FakeCluster(5, [...everywhere(CHANGES_MAX, 1, 2, 3), ...everywhere(3, 2, 3, 4)])
  cluster.rounds('one')
  cluster.dead.add(5)
  for (let partition = 0; partition < CHANGES_MAX; partition++) cluster.start(move([1, 2, 5], partition))
  cluster.start({ kind: 'drain-broker', broker: brokerId(4) })
  await cluster.pass(5_000)
  const drain = `op${CHANGES_MAX + 1}`
  assert.equal(cluster.stateOf(drain), 'done 3/3')
  assert.equal(cluster.stateOf('op1'), 'running 0/2')
  cluster.start({ kind: 'remove-broker', broker: brokerId(5), isForced: true })
  await cluster.pass(5_000)
  assert.equal(cluster.stateOf('op1'), 'cancelled 0/2')
  assert.equal(cluster.metadata.broker(brokerId(5))!.membership, 'removed')
  assert.deepEqual(cluster.placements[0]!.replicas, [1, 2, 3])
})

test('no replica goes to a broker whose disk is nearly full', async () => {
  const cluster = new FakeCluster(5, everywhere(10, 1, 2, 3))
  cluster.full.add(4)
  cluster.rounds('one')
  cluster.start({ kind: 'drain-broker', broker: brokerId(3) })
  await cluster.pass(5_000)
  assert.equal(cluster.stateOf('op1'), 'done 10/10')
  for (const { replicas } of cluster.placements) assert.deepEqual(replicas, [1, 2, 5])
})

test('a topic that is deleted ends its moves', async () => {
  const cluster = new FakeCluster(5, [[1, 2, 3]])
  cluster.hasCaughtUp = false
  cluster.rounds('one')
  cluster.start(move([4, 5, 3]))
  await cluster.pass(1_500)
  cluster.run({ kind: 'deleteTopic', name: 'a' })
  await cluster.pass(1_500)
  assert.equal(cluster.metadata.operation('op1')!.state, 'failed')
  assert.match(cluster.metadata.operation('op1')!.problem!, /deleted/)
})

test('a forced removal shrinks partitions if no spare broker exists', async () => {
  const cluster = new FakeCluster(3, everywhere(5, 1, 2, 3))
  cluster.dead.add(3)
  cluster.rounds('one')
  cluster.start({ kind: 'remove-broker', broker: brokerId(3), isForced: true })
  await cluster.pass(5_000)
  assert.equal(cluster.stateOf('op1'), 'done 6/6')
  for (const { replicas } of cluster.placements) assert.deepEqual(replicas, [1, 2])
  assert.equal(cluster.metadata.broker(brokerId(3))!.membership, 'removed')
})

test('a broker that is gone for too long is replaced, and one that comes back keeps what it still has', async () => {
  const cluster = new FakeCluster(4, everywhere(20, 1, 2, 3))
  cluster.replaceAfterMs = 60_000
  cluster.dead.add(3)
  cluster.rounds('one')
  await cluster.pass(55_000)
  assert.deepEqual(cluster.metadata.operations(), [])
  cluster.hasCaughtUp = false
  await cluster.pass(10_000)
  assert.equal(cluster.stateOf('op1'), 'running 0/20')
  assert.equal(cluster.metadata.broker(brokerId(3))!.membership, 'active')
  cluster.hasCaughtUp = true
  await cluster.pass(500)
  cluster.dead.delete(3)
  await cluster.pass(5_000)
  assert.equal(cluster.metadata.operation('op1')!.state, 'cancelled')
  assert.deepEqual(cluster.metadata.changing(), [])
  const kept = cluster.placements.filter(({ replicas }) => replicas.includes(brokerId(3)))
  assert.ok(kept.length > 0 && kept.length < 20, `${kept.length} kept.`)
})

test('partitions without a majority do not block the repair of others', async () => {
  const cluster = new FakeCluster(5, [
    ...everywhere(CHANGES_MAX, 1, 4, 5),
    ...everywhere(CHANGES_MAX, 1, 2, 4),
  ])
  cluster.replaceAfterMs = 10_000
  for (const broker of [4, 5]) cluster.dead.add(broker)
  cluster.rounds('one')
  await cluster.pass(20_000)
  assert.equal(cluster.stateOf('op1'), `running ${CHANGES_MAX}/${2 * CHANGES_MAX}`)
  for (const { replicas } of cluster.placements.slice(CHANGES_MAX))
    assert.ok(!replicas.includes(brokerId(4)), String(replicas))
})

test('partitions that lose their majority while moving do not block others either', async () => {
  const cluster = new FakeCluster(6, [
    ...everywhere(CHANGES_MAX, 3, 4, 5),
    ...everywhere(CHANGES_MAX, 1, 2, 3),
  ])
  cluster.hasCaughtUp = false
  cluster.rounds('one')
  cluster.start({ kind: 'drain-broker', broker: brokerId(3) })
  await cluster.pass(2_000)
  assert.equal(cluster.metadata.changing().length, CHANGES_MAX)
  for (const broker of [4, 5]) cluster.dead.add(broker)
  cluster.hasCaughtUp = true
  await cluster.pass(10_000)
  assert.equal(cluster.stateOf('op1'), `running ${CHANGES_MAX}/${2 * CHANGES_MAX}`)
  cluster.dead.clear()
  await cluster.pass(5_000)
  assert.equal(cluster.metadata.operation('op1')!.state, 'done')
})

test('a cancelled repair restarts only after another replaceAfterMs', async () => {
  const cluster = new FakeCluster(4, everywhere(20, 1, 2, 3))
  cluster.replaceAfterMs = 60_000
  cluster.hasCaughtUp = false
  cluster.dead.add(3)
  cluster.rounds('one')
  await cluster.pass(65_000)
  cluster.run({ kind: 'cancelOperation', operation: 'op1', atMs: cluster.clock.nowMs() })
  await cluster.pass(55_000)
  assert.equal(cluster.metadata.operations().length, 1)
  await cluster.pass(10_000)
  assert.equal(cluster.stateOf('op2'), 'running 0/20')
})

test('a repair that was cancelled under a clock far ahead is not blocked until that date', async () => {
  const cluster = new FakeCluster(4, everywhere(20, 1, 2, 3))
  cluster.replaceAfterMs = 5_000
  cluster.hasCaughtUp = false
  cluster.dead.add(3)
  cluster.rounds('one')
  await cluster.pass(10_000)
  cluster.run({ kind: 'cancelOperation', operation: 'op1', atMs: 1e12 })
  await cluster.pass(10_000)
  assert.equal(cluster.stateOf('op2'), 'running 0/20')
})

test('no repair starts without a spare broker', async () => {
  const cluster = new FakeCluster(3, everywhere(5, 1, 2, 3))
  cluster.replaceAfterMs = 10_000
  cluster.dead.add(3)
  cluster.rounds('one')
  await cluster.pass(60_000)
  assert.deepEqual(cluster.metadata.operations(), [])
})

test('a founder that has not registered yet keeps its vote', async () => {
  const cluster = new FakeCluster(2, [[1, 2]])
  cluster.controllerVoters = [1, 2, 3].map((id) => replicaOf(brokerId(id)))
  cluster.dead.add(3)
  cluster.rounds('one')
  await cluster.pass(5_000)
  assert.equal(cluster.controllerVoters.length, 3)
})

test('the reconciler does nothing on a broker that is not the controller', async () => {
  const cluster = new FakeCluster(5, [[1, 2, 3]])
  cluster.controllers = []
  const rounds = cluster.rounds('one')
  cluster.start(move([4, 5, 3]))
  await cluster.pass(5_000)
  assert.equal(cluster.stateOf('op1'), 'running 0/2')
  cluster.controllers = ['one']
  rounds.stop()
  await cluster.pass(5_000)
  assert.equal(cluster.stateOf('op1'), 'running 0/2')
})

const FRESH = storeId('f'.repeat(32))
const comesBack = (store: string): MetadataCommand => ({ kind: 'replaceStore', broker: brokerId(3), store })

test('a broker that comes back with another store gets the votes of the lost one, group by group', async () => {
  const cluster = new FakeCluster(4, [...everywhere(70, 1, 2, 3), [1, 2, 4]])
  cluster.rounds('one')
  cluster.hasCaughtUp = false
  cluster.run(comesBack(FRESH))
  await cluster.pass(5_000)
  assert.equal(cluster.stateOf('op1'), 'running 0/71')
  cluster.hasCaughtUp = true
  await cluster.pass(10_000)
  assert.equal(cluster.stateOf('op1'), 'done 71/71')
  for (const { group, replicas, voters } of cluster.placements) {
    const vote = cluster.groups.get(group)!.voters.find(({ broker }) => broker === 3)
    assert.equal(vote?.store, replicas.includes(brokerId(3)) ? FRESH : undefined)
    assert.equal(voters?.find(({ broker }) => broker === 3)?.store, vote?.store)
  }
  assert.deepEqual(cluster.controllerVoters[2], { broker: 3, store: FRESH })
  const { store, pendingStore } = cluster.metadata.broker(brokerId(3))!
  assert.deepEqual([store, pendingStore], [FRESH, undefined])
})

test('a replacement cannot be cancelled, but ends if the lost store returns first', async () => {
  const cluster = new FakeCluster(3, everywhere(2, 1, 2, 3))
  cluster.hasCaughtUp = false
  cluster.rounds('one')
  const registered = cluster.metadata.broker(brokerId(3))!.store
  cluster.run(comesBack(FRESH))
  await cluster.pass(2_000)
  const refused = cluster.run({ kind: 'cancelOperation', operation: 'op1', atMs: 0 })
  assert.equal(refused.outcome.kind, 'rejected')
  assert.equal(cluster.stateOf('op1'), 'running 0/3')
  cluster.run({ kind: 'registerBroker', broker: brokerInfo(3, { store: registered }) })
  await cluster.pass(2_000)
  assert.equal(cluster.stateOf('op1'), 'cancelled 0/3')
  assert.equal(cluster.metadata.operation('op2'), undefined)
})

test('a replacement also covers partitions that are created while it runs', () => {
  const cluster = new FakeCluster(3, everywhere(1, 1, 2, 3))
  const { group } = cluster.placements[0]!
  cluster.run(comesBack(FRESH))
  cluster.start({ kind: 'replace-store', broker: brokerId(3), store: FRESH })
  const record = (of: GroupId): MetadataCommand => ({
    kind: 'recordConfiguration',
    group: of,
    number: 2,
    replicas: [1, 2, 3].map(brokerId),
    stores: [replicaOf(brokerId(1)).store, replicaOf(brokerId(2)).store, FRESH],
    atMs: 0,
  })
  cluster.run(record(group))
  cluster.run(createTopic({ name: 'b', requestId: 'b1', partitions: [[1, 2, 3]] }))
  const end: MetadataCommand = { kind: 'endOperation', operation: 'op1', state: 'done', atMs: 0 }
  assert.equal(cluster.run(end).outcome.kind, 'ignored')
  cluster.run(record(cluster.metadata.topic('b')!.partitions[0]!.group))
  assert.equal(cluster.run(end).outcome.kind, 'done')
  assert.equal(cluster.metadata.broker(brokerId(3))!.store, FRESH)
})

test('a step that keeps failing is logged once a minute @long', async (t) => {
  const cluster = new FakeCluster(4, [[1, 2, 3]])
  const refused = new SynodError('no-quorum', 'Too few replicas respond.')
  t.mock.method(cluster, 'reconfigure', () => Promise.reject(refused))
  cluster.start({ kind: 'drain-broker', broker: brokerId(3) })
  cluster.rounds('one')
  await cluster.pass(70_000)
  const line = { code: refused.code, reason: refused.message }
  assert.deepEqual(cluster.logged, [line, line])
})
