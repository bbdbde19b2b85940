import { setAppendedAt } from '../../../../src/services/log/records/record-batch.ts'
import type { AppliedBatch, RecordMachine } from '../../../../src/services/log/records/record-machine.ts'
import type { ReplicaOptions } from '../../../../src/replication/replica/replica-host.ts'
import { Replica } from '../../../../src/replication/replica/replica.ts'
import { formatBallot } from '../../../../src/consensus/paxos/ballot.ts'
import { TRACED } from '../../harness/trace.ts'
import type { CoreContext } from '../context.ts'

export type RecordReplica = Replica<AppliedBatch>

/** No run reaches these limits, so every retry must be recognized. */
export const DEDUP_WINDOW = { dedupWindowMs: 600_000, dedupWindowCount: 100_000 }
/** A replica is spinning if this many turns in a row end with an expired deadline. */
const OVERDUE_TURNS_MAX = 50

/** Creates a production `Replica` whose listener reports to the oracles and the trace. */
export function observedReplica(
  { oracles, recording, trace, judge, swarm }: CoreContext,
  options: Omit<ReplicaOptions<AppliedBatch>, 'listener' | 'tuning'> & { readonly machine: RecordMachine },
  wallMs: () => number,
): RecordReplica {
  const { group, machine, host } = options
  const id = options.self.broker
  const name = `broker ${id}  g${group}`
  let overdueTurns = 0
  const replica: RecordReplica = new Replica({
    ...options,
    tuning: swarm.tuning,
    listener: {
      stamp: (body) => setAppendedAt(body, Math.max(machine.lastAppendedAtMs, wallMs())),
      applied: (entry, result) => {
        oracles.applied(id, group, entry, result, machine.nextOffset)
        trace.note(
          TRACED.APPLY,
          id,
          entry.chain,
          () => `${name} applies slot ${entry.slot} of ${formatBallot(entry.origin)}`,
        )
      },
      wasReset: () => oracles.resetTo(replica.position),
      roleChanged: (role, ballot, leader) =>
        trace.note(
          TRACED.ROLE,
          id,
          ballot.round,
          () => `${name} is ${role} at ${formatBallot(ballot)}, leader ${leader}`,
        ),
      turnEnded: () => {
        const isOverdue = (replica.paxos.deadlineMs ?? Infinity) <= host.loop.clock.nowMs()
        overdueTurns = isOverdue ? overdueTurns + 1 : 0
        judge.demand(overdueTurns <= OVERDUE_TURNS_MAX, 'spin', () => `${name} never stops ticking`)
      },
    },
  })
  recording?.started(group, options.self, options.recovered, replica.paxos)
  return replica
}
