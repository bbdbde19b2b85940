import type { CheckOutcome } from '../prepare.ts'
import { checkClient, CLIENTS } from './clients.ts'
import { checkKafkaCodec } from './codec.ts'
import { checkWithKafkaCommands } from './commands.ts'
import { checkWithConnect } from './connect.ts'
import { checkWithDebezium } from './pipelines/debezium.ts'
import { checkWithFlink } from './pipelines/flink.ts'
import { checkDifferences } from './differential/check.ts'
import { checkWithFranzGo } from './franz-go.ts'
import { checkWithKafkatop } from './kafkatop.ts'
import { checkWithKarapace } from './karapace.ts'
import { checkWithKcat } from './kcat.ts'
import { checkWithLibrdkafka } from './librdkafka.ts'
import { checkWithMirrorMaker } from './mirror.ts'
import { checkRack } from './rack.ts'
import { checkReleases } from './releases.ts'
import { checkWithStreams } from './streams.ts'
import { checkWithCopier, checkWithVerifiableConsumers } from './verifiable.ts'

export const KAFKA_CHECKS: Readonly<Record<string, () => Promise<CheckOutcome>>> = {
  'kafka-codec': checkKafkaCodec,
  'kafka-differential': checkDifferences,
  ...Object.fromEntries(
    Object.entries(CLIENTS).map(([name, client]) => [`kafka-client-${name}`, () => checkClient(client)]),
  ),
  'kafka-rack-java': () => checkRack('java'),
  'kafka-rack-librdkafka': () => checkRack('librdkafka'),
  'kafka-releases': checkReleases,
  'kafka-kcat': checkWithKcat,
  'kafka-tools-commands': checkWithKafkaCommands,
  'kafka-tools-classic': () => checkWithVerifiableConsumers('classic'),
  'kafka-tools-consumer': () => checkWithVerifiableConsumers('consumer'),
  'kafka-tools-share': () => checkWithVerifiableConsumers('share'),
  'kafka-tools-copier': checkWithCopier,
  'kafka-streams': checkWithStreams,
  'kafka-connect': checkWithConnect,
  'kafka-debezium': checkWithDebezium,
  'kafka-flink': checkWithFlink,
  'kafka-mirror': checkWithMirrorMaker,
  'kafka-lag': checkWithKafkatop,
  'kafka-karapace': checkWithKarapace,
  'kafka-franz-go': checkWithFranzGo,
  'kafka-librdkafka-classic': () => checkWithLibrdkafka('classic'),
  'kafka-librdkafka-consumer': () => checkWithLibrdkafka('consumer'),
}
