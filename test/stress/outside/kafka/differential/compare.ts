import { Normalizer, type Normal } from './normalize.ts'
import type { Exchange } from './session.ts'

/** The requests that change nothing when a sequence sends them out of turn. If the brokers disagree on whether any other one succeeds, their states differ from then on. */
const READS =
  /^(?:Describe|List|Find)|(?:Describe|Fetch|Metadata|ApiVersions|OffsetForLeaderEpoch)$|^Heartbeat|^SyncGroup/

/** With the second code, Kafka has begun to abort a transaction. */
const HAS_EFFECT = new Set(['NONE', 'CONCURRENT_TRANSACTIONS'])
/** If one of these fields differs, those beside it cannot be expected to agree. */
const DECISIVE = ['errorCode', 'timestamp']

export interface Transcript {
  readonly prefix: string
  readonly exchanges: readonly Exchange[]
}

export interface Difference {
  /** Kafka's side of it. */
  readonly exchange: Exchange
  /** The sequence, and the request's number in it. */
  readonly place: string
  /** The fields and elements that lead to the value. */
  readonly path: readonly string[]
  readonly kafka: string
  readonly synod: string
}

/** Compares one sequence, up to the request after which the brokers have different states. */
export function compare(kafka: Transcript, synod: Transcript): { differences: Difference[]; count: number } {
  const [ofKafka, ofSynod] = [new Normalizer(kafka.prefix), new Normalizer(synod.prefix)]
  const differences: Difference[] = []
  for (const [at, exchange] of kafka.exchanges.entries()) {
    const [other, place] = [synod.exchanges[at], `${kafka.prefix}${at}`]
    if (other?.api !== exchange.api || other.oddity !== exchange.oddity) {
      differences.push({
        exchange,
        place,
        path: ['request'],
        kafka: exchange.api,
        synod: other?.api ?? 'absent',
      })
      return { differences, count: at }
    }
    const found = [...differingValues(ofKafka.response(exchange), ofSynod.response(other), [])]
    differences.push(...found.map((each) => ({ exchange, place, ...each })))
    const hasOneActed = found.some((each) => HAS_EFFECT.has(each.kafka) || HAS_EFFECT.has(each.synod))
    if (hasOneActed && !READS.test(exchange.api)) return { differences, count: at + 1 }
  }
  return { differences, count: kafka.exchanges.length }
}

function* differingValues(
  kafka: Normal | undefined,
  synod: Normal | undefined,
  path: readonly string[],
): Generator<Pick<Difference, 'path' | 'kafka' | 'synod'>> {
  if (typeof kafka !== 'object' || typeof synod !== 'object') {
    if (kafka !== synod) yield { path, kafka: textOf(kafka), synod: textOf(synod) }
    return
  }
  const decisive = DECISIVE.find((field) => kafka[field] !== synod[field])
  const fields = decisive === undefined ? Object.keys({ ...kafka, ...synod }) : [decisive]
  for (const field of fields) yield* differingValues(kafka[field], synod[field], [...path, field])
}

function textOf(value: Normal | undefined): string {
  return typeof value === 'object' ? 'present' : (value ?? 'absent')
}
