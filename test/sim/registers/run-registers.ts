import { crc32 } from 'node:zlib'
import { Random } from '../../support/random.ts'
import type { BrokersMutant } from '../brokers/mutants/mutant.ts'
import { runBrokers } from '../brokers/world.ts'
import { NO_MUTANT } from '../harness/mutant.ts'
import type { RunOptions } from '../harness/runner.ts'
import { RegisterOracle } from './oracle.ts'
import { RegistersWorkload } from './workload.ts'

/** Runs one seed of whole brokers with clients that use each key of a topic as a register. */
export async function runRegisters(
  seed: number,
  { mutant = NO_MUTANT, isTraced = false }: RunOptions<BrokersMutant> = {},
) {
  const oracle = new RegisterOracle()
  const random = new Random(crc32(`registers ${seed}`))
  const stopObserving = oracle.observe()
  const report = await runBrokers(
    seed,
    { mutant, isTraced },
    (clients, runner, injected) => new RegistersWorkload(clients, { runner, injected, oracle, random }),
  ).finally(stopObserving)
  return { ...report, statistics: { ...report.statistics, ...oracle.statistics } }
}
