import { CallTable } from '../../../../src/replication/routing/call-table.ts'
import { encodeBody, jsonCodec } from '../../../../src/replication/routing/call.ts'
import { RELAY } from '../../../../src/replication/routing/relay.ts'
import { Router } from '../../../../src/replication/routing/router.ts'
import { Routes } from '../../../../src/replication/routing/routes.ts'
import { replaced } from '../../harness/mutant.ts'
import { FAST_IO, type BrokersMutant } from './mutant.ts'

export const RELAY_MUTANTS: readonly BrokersMutant[] = [
  {
    name: 'never-relays',
    about: 'A broker sends calls only over its own links.',
    swarm: { brokerCount: 3, absence: 'links' },
    install: () => replaced(Routes.prototype, 'isRelayed', () => () => false),
  },
  {
    name: 'waits-when-cut-off',
    about: 'A replica that cannot hear its leader waits for an election.',
    swarm: { brokerCount: 5, absence: 'links' },
    install: () => replaced(Router.prototype, 'isCutOff', () => () => false),
  },
  {
    name: 'relay-denies-sending',
    about: 'A relay that has lost a reply reports that the request was not sent.',
    firstSeed: 43,
    swarm: {
      ...FAST_IO,
      absence: 'none',
      brokerCount: 3,
      producerCount: 6,
      produceEveryMs: 20,
      laneBreakEveryMs: 10,
      partitionEveryMs: 2_000,
      partitionMeanMs: 20_000,
      faultPhaseMs: 8_000,
      crashEveryMs: Infinity,
      pauseEveryMs: Infinity,
    },
    install: () =>
      replaced(
        CallTable.prototype,
        'serve',
        (serve) =>
          async function (this: CallTable, request, ...rest) {
            const reply = await serve.call(this, request, ...rest)
            const isLost =
              request.kind === RELAY && Buffer.from(reply).equals(encodeBody(jsonCodec(), 'lost'))
            return isLost ? encodeBody(jsonCodec(), 'unreachable') : reply
          },
      ),
  },
]
