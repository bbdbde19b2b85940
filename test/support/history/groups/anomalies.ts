import type { Findings } from '../findings.ts'

/** The anomalies of a consumer group, each with the guarantee that it violates (see test/sim/brokers/README.md). */
export const GROUP_ANOMALIES = {
  'delivered-after-ack': { rule: 'G1', about: 'a record was leased again after its ack was confirmed' },
  unprocessed: { rule: 'G2', about: 'a retained record was neither acknowledged nor parked' },
  'wrong-lost-count': { rule: 'G2', about: 'the count of lost records does not match the trimmed records' },
  'shared-record': { rule: 'G3', about: 'two leases of one record overlapped' },
  'shared-partition': { rule: 'G3', about: 'two clients owned one partition at the same time' },
  'position-regressed': { rule: 'G4', about: 'a position moved back without a seek' },
  'skipped-record': { rule: 'G4', about: 'a position passed a record that no client had finished' },
  'too-many-attempts': { rule: 'G5', about: 'a record was attempted more than maxAttempts times' },
  'early-retry': { rule: 'G5', about: 'a failed record was delivered before its delay had passed' },
  'key-overtaken': {
    rule: 'G6',
    about: 'a record was delivered while an earlier one of its key was in flight',
  },
  'lost-update': { rule: 'G8', about: 'a change succeeded although its revision was outdated' },
  'repeated-seek': { rule: 'G8', about: 'a partition restarted more often than clients requested' },
  'stale-ack': { rule: 'G12', about: 'an ack was confirmed although a later delivery had the record' },
} as const

export type GroupAnomalyName = keyof typeof GROUP_ANOMALIES
export type GroupFindings = Findings<GroupAnomalyName>
