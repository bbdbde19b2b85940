import { AccessService } from '../../../../src/services/metadata/access/access-service.ts'
import { CallTable } from '../../../../src/replication/routing/call-table.ts'
import { wrapping } from '../../harness/mutant.ts'
import { CALM, CHURN, type WorkloadMutant } from './mutant.ts'

const GUESTS = { ...CHURN, plan: { ...CALM.plan, features: ['revocations'], pauseMs: 40 } } as const

export const KEY_MUTANTS: readonly WorkloadMutant[] = [
  {
    name: 'early-revocation-response',
    about: 'A revocation is answered without waiting for the other brokers.',
    ...GUESTS,
    install: wrapping(
      CallTable,
      'at',
      (at, { self }) =>
        (broker, call, ...rest) =>
          call.name === 'applied' && broker !== self
            ? Promise.resolve(undefined as never)
            : at(broker, call, ...rest),
    ),
  },
  {
    name: 'stale-keys-after-restart',
    about: 'A restarted broker checks keys before it has caught up.',
    ...GUESTS,
    swarm: { ...GUESTS.swarm, resignEveryMs: Infinity, downMeanMs: 20, crashEveryMs: 400, togetherRate: 0.6 },
    install: wrapping(AccessService, 'identify', (identify, service) => (caller) => {
      service.caughtUp()
      return identify(caller)
    }),
  },
]
