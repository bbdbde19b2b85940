import { Random } from '../../../support/random.ts'
import { GROUP_RULES, type Rule } from '../../harness/judge.ts'
import type { SharedMutant } from '../../harness/mutant.ts'
import { FAST_IO } from '../../brokers/mutants/mutant.ts'
import { drawGroupsSwarm, type GroupsSwarm } from '../swarm.ts'

export interface GroupsMutant extends SharedMutant {
  readonly rule: Rule
  readonly swarm: Partial<GroupsSwarm>
}

const RATES = Object.keys(drawGroupsSwarm(new Random(0))).filter((name) => name.endsWith('EveryMs'))

/** A short run without broker faults. Each mutant adds the faults that expose it, so that the first seeds catch it. */
export const CALM: Partial<GroupsSwarm> = {
  ...Object.fromEntries(RATES.map((name) => [name, Infinity])),
  ...FAST_IO,
  brokerCount: 1,
  joinerCount: 0,
  groupShards: 1,
  isFormedFirst: true,
  absence: 'none',
  dataLoss: 'none',
  offlineCorruptionsMax: 0,
  retentionMs: null,
  faultPhaseMs: 15_000,
  produceEveryMs: 300,
  administratorCount: 0,
  hasDeadLetters: false,
  hasOutputs: false,
  hasChurn: false,
  isCompacted: false,
  selection: undefined,
  adminActions: ['describe'],
  adminEveryMs: 1_000,
  clientsPerGroup: 3,
  maxOpen: 10_000,
  poisonRate: 0,
  mishapRate: 0.03,
}

/** Only the mutant's own rule counts, which shows that this oracle works. */
export function focused(mutant: GroupsMutant): GroupsMutant {
  const ignored = new Set<Rule>(GROUP_RULES.filter((rule) => rule !== mutant.rule))
  return { ...mutant, ignored, swarm: { ...CALM, ...mutant.swarm } }
}
