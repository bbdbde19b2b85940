import { MetadataGroup } from '../../../src/services/metadata/machine/metadata-group.ts'
import { wrapping } from '../harness/mutant.ts'
import { FAST_IO, type BrokersMutant } from '../brokers/mutants/mutant.ts'

const RESTARTS = { ...FAST_IO, brokerCount: 3, isFormedFirst: true, crashEveryMs: 500, downMeanMs: 200 }

export const KEY_MUTANTS: readonly BrokersMutant[] = [
  {
    name: 'no-check-on-apply',
    about: 'A command does not name its author, so only the broker that was asked checks the key.',
    swarm: RESTARTS,
    install: wrapping(
      MetadataGroup,
      'submit',
      (submit) => (command) => submit({ ...command, by: undefined }),
    ),
  },
]
