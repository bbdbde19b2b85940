import { ShardLeadership } from '../../../../src/services/groups/coordinator/leadership.ts'
import { MemberLeases } from '../../../../src/services/groups/coordinator/member-leases.ts'
import { MemberRequests } from '../../../../src/services/groups/coordinator/member-requests.ts'
import { Inbox } from '../../../../src/services/groups/inbox.ts'
import type { ShardCommand } from '../../../../src/services/groups/machine/commands.ts'
import { stampEntry } from '../../../../src/replication/shards/command-entries.ts'
import { encodeCommands } from '../../../../src/services/groups/machine/entry-codec.ts'
import { ShardMachine } from '../../../../src/services/groups/machine/shard-machine.ts'
import { HeldPartitions } from '../../../../src/services/groups/members/held-partitions.ts'
import { PartitionLog } from '../../../../src/services/log/partition-log.ts'
import { ENTRY_KIND } from '../../../../src/consensus/paxos/state.ts'
import { LEASE_MS } from '../swarm.ts'
import { together, wrapping } from '../../harness/mutant.ts'
import { focused, type GroupsMutant } from './mutant.ts'

/** Lets a mutant change each new leadership. The parts of a coordinator create alarms before they do anything else. */
function inLeadership(change: (leadership: ShardLeadership) => void) {
  const changed = new WeakSet<ShardLeadership>()
  return wrapping(ShardLeadership, 'alarm', (alarm, leadership) => (run) => {
    if (!changed.has(leadership)) change(leadership)
    changed.add(leadership)
    return alarm(run)
  })
}

function rewriting(rewrite: (command: ShardCommand) => ShardCommand) {
  return wrapping(
    ShardLeadership,
    'submit',
    (submit) => (command) => submit(rewrite(command) as typeof command),
  )
}

/** The result that the command would have if it were the next one in the log. */
function predict({ machine, time }: ShardLeadership, command: ShardCommand) {
  const copy = new ShardMachine()
  const body = encodeCommands([command])
  stampEntry(body, time.atMs(), 0)
  copy.restore([...machine.allRows()])
  return copy.apply({ kind: ENTRY_KIND.DATA, body }).results[0]
}

const MUTANTS: readonly GroupsMutant[] = [
  {
    name: 'asks-deposed',
    about: 'A coordinator renews members without confirming that it still leads.',
    rule: 'G9',
    firstSeed: 2,
    swarm: {
      styles: ['members'],
      clientsPerGroup: 10,
      brokerCount: 3,
      faultPhaseMs: 40_000,
      produceEveryMs: 2_000,
      coordinatorCutEveryMs: 1_000,
      mishapRate: 0,
    },
    install: inLeadership((leadership) => Object.assign(leadership, { flush: () => Promise.resolve() })),
  },
  {
    name: 'never-revokes',
    about: 'A broker lets a member keep its partitions although it cannot renew the lease.',
    rule: 'G3',
    swarm: {
      styles: ['members', 'members', 'members'],
      brokerCount: 3,
      coordinatorCutEveryMs: 1_000,
      faultPhaseMs: 25_000,
      produceEveryMs: 1_000,
      mishapRate: 0,
    },
    install: wrapping(
      HeldPartitions,
      'update',
      (update) => (owned, viewedAtMs, leaseEndMs) => update(owned, viewedAtMs, leaseEndMs + LEASE_MS),
    ),
  },
  {
    name: 'skips-barrier',
    about: 'A coordinator describes a group without a read barrier.',
    rule: 'G8',
    swarm: {
      styles: ['queue'],
      brokerCount: 3,
      coordinatorPauseEveryMs: 4_000,
      adminActions: ['describe', 'lease'],
      adminEveryMs: 300,
    },
    install: inLeadership((leadership) => Object.assign(leadership, { confirm: () => Promise.resolve() })),
  },
  {
    name: 'renews-leaving',
    about: 'A coordinator renews a member whose removal it has already proposed.',
    rule: 'G9',
    firstSeed: 32,
    swarm: { styles: ['members'], clientsPerGroup: 20, mishapRate: 0.3, diskMeanMs: 300, diskMaxMs: 1_000 },
    install: wrapping(MemberLeases, 'stateOf', (stateOf) => (id) => {
      const state = stateOf(id)
      return state === 'expiring'
        ? { paused: false, leaseMs: LEASE_MS, timeoutMs: null, partitions: [] }
        : state
    }),
  },
  {
    name: 'counts-pauses',
    about: 'Leases run out while their coordinator is paused.',
    rule: 'G9',
    firstSeed: 5,
    swarm: { styles: ['members', 'queue'], clusterPauseEveryMs: 4_000 },
    install: inLeadership(({ time, clock }) => {
      const startMs = clock.nowMs()
      const atMs = time.atMs()
      time.atMs = () => atMs + Math.floor(clock.nowMs() - startMs)
    }),
  },
  {
    name: 'wall-clock',
    about: 'The time of a shard follows the wall clock.',
    rule: 'G9',
    swarm: { styles: ['queue'], clockJumpEveryMs: 500, mishapRate: 0.08 },
    install: inLeadership(({ time, host, machine }) => {
      time.atMs = () => (time.ranMs(), Math.max(machine.now, Math.floor(host.wallMs())))
    }),
  },
  {
    name: 'tells-old-time',
    about: 'The rest of a lease is counted from the last entry instead of from now.',
    rule: 'G9',
    firstSeed: 32,
    swarm: { styles: ['borrowers', 'queue'], produceEveryMs: 1_000, mishapRate: 0.15 },
    install: inLeadership(({ time, clock, machine }) => {
      time.toClockMs = () => clock.nowMs() - machine.now
    }),
  },
  {
    name: 'hears-answers-only',
    about:
      'A coordinator watches a member only after its first heartbeat, so a member that dies earlier stays forever.',
    rule: 'G10',
    swarm: { styles: ['members'], mishapRate: 0.2, diskMeanMs: 50, diskMaxMs: 200 },
    install: () => {
      const heard = new Set<string>()
      return together(
        wrapping(MemberRequests, 'heartbeat', (heartbeat) => (request) => {
          for (const { instance } of request.members) heard.add(instance)
          return heartbeat(request)
        }),
        rewriting((command) =>
          command.kind === 'leave'
            ? { ...command, members: command.members.filter(({ instance }) => heard.has(instance)) }
            : command,
        ),
      )()
    },
  },
  {
    name: 'leases-before-chosen',
    about: 'A coordinator hands out records before their lease is chosen.',
    rule: 'G3',
    swarm: { styles: ['queue'], clientsPerGroup: 6, diskMeanMs: 50, diskMaxMs: 200 },
    install: wrapping(ShardLeadership, 'submit', (submit, leadership) => async (command) => {
      const predicted = command.kind === 'lease' ? predict(leadership, command) : undefined
      if (predicted === undefined || !('runs' in predicted)) return submit(command)
      submit(command).catch(() => {})
      return predicted as never
    }),
  },
  {
    name: 'forgets-waiting-fetches',
    about: 'The fetches that waited at a former coordinator never get a response.',
    rule: 'answer',
    firstSeed: 2,
    swarm: { styles: ['queue'], brokerCount: 3, coordinatorMoveEveryMs: 500, faultPhaseMs: 4_000 },
    install: wrapping(Inbox, 'outcome', (outcome) => async (ticket, mailbox, signal) => {
      const result = await outcome(ticket, mailbox, signal)
      return result.kind === 'retry' && signal?.aborted !== true ? new Promise<never>(() => {}) : result
    }),
  },
  {
    name: 'hashes-at-wrong-offset',
    about: 'Each record gets the key hash of its successor.',
    rule: 'G6',
    swarm: { styles: ['keyed'] },
    install: rewriting((command) => {
      if (command.kind !== 'lease') return command
      const shift = <Hash>(hashes: readonly Hash[]) => [...hashes.slice(1), ...hashes.slice(-1)]
      return {
        ...command,
        logs: command.logs.map(({ keys, ...log }) => ({
          ...log,
          keys: keys && { ...keys, hashes: shift(keys.hashes) },
        })),
      }
    }),
  },
  {
    name: 'counts-unsent',
    about: 'Records that were leased but never sent to their worker count as attempted.',
    rule: 'G5',
    firstSeed: 3,
    swarm: { styles: ['queue'], mishapRate: 0.2, clientsPerGroup: 6, diskMeanMs: 20 },
    // A settlement of a client always has `ack` here.
    install: rewriting((command) =>
      command.kind === 'settle' && command.ack === undefined && command.rest !== undefined
        ? { ...command, rest: { as: 'abandoned' } }
        : command,
    ),
  },
  {
    name: 'drops-dead-letters',
    about: 'A parked record is dismissed although its dead letter was not stored.',
    rule: 'G2',
    swarm: { styles: ['queue'], hasDeadLetters: true, maxAttempts: 2, poisonRate: 0.15 },
    install: wrapping(
      PartitionLog,
      'append',
      (append) => async (request) =>
        !('fields' in request.records) && request.records[0]!.headers.length > 0
          ? ({} as never)
          : append(request),
    ),
  },
  {
    name: 'outputs-per-fence',
    about: 'A broker recognises a repeated output only under the same fence.',
    rule: 'exactly-once',
    firstSeed: 2,
    swarm: { styles: ['borrowers'], hasOutputs: true, mishapRate: 0.15, partitionsMax: 4 },
    install: wrapping(PartitionLog, 'append', (append) => (request) => {
      const { idempotency: own } = request
      return append(
        own?.kind === 'producer'
          ? { ...request, idempotency: { ...own, id: `${own.id}.${own.epoch}` } }
          : request,
      )
    }),
  },
]

/** Bugs in the coordinator and in the broker that serves the client. */
export const HOST_MUTANTS = MUTANTS.map(focused)
