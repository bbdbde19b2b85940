import { SynodError } from '../../../base/errors.ts'
import type { Cluster } from '../../../services/insight/port/cluster.ts'
import { nextSpan, spanBytes, type RecordSpans } from '../../../services/log/port/record-spans.ts'
import type { ProduceRules } from '../admin/topic-config.ts'
import type { KafkaErrorName } from '../wire/error-names.ts'

/** A batch breaks a Kafka setting of its topic. Clients expect `kafkaCode` for that. */
export class BrokenRule extends SynodError {
  readonly kafkaCode: KafkaErrorName

  constructor(kafkaCode: KafkaErrorName, detail: string) {
    super('invalid-field', detail)
    this.kafkaCode = kafkaCode
  }
}

/** Checks the timestamps and the decompressed sizes of a produced batch's records. */
export function brokenRuleOf(
  { bytes, timestamps, fields }: RecordSpans,
  { behindMsMax, aheadMsMax, inflatedBytesMax }: ProduceRules,
  isCompressed: boolean,
  cluster: Cluster,
): BrokenRule | undefined {
  const nowMs = cluster.wallMs()
  let earliestMs = nowMs - behindMsMax
  let latestMs = nowMs + aheadMsMax
  for (const timestampMs of timestamps) {
    // A record without a timestamp has NaN, which passes both comparisons.
    if (!(timestampMs < earliestMs || timestampMs > latestMs)) continue
    // Refuse only what a majority of the clocks would, because this broker's may be wrong while the one that could outvote it is down.
    const bounds = cluster.timeBounds()
    earliestMs = Math.min(earliestMs, bounds.earliestMs - behindMsMax)
    latestMs = Math.max(latestMs, bounds.latestMs + aheadMsMax)
    if (timestampMs < earliestMs || timestampMs > latestMs)
      return new BrokenRule(
        'INVALID_TIMESTAMP',
        `The timestamp ${timestampMs} is not between ${Math.max(0, earliestMs)} and ${latestMs}. Check the producer's clock, or raise the topic's message.timestamp.${timestampMs > latestMs ? 'after' : 'before'}.max.ms.`,
      )
  }
  if (!isCompressed || bytes.length <= inflatedBytesMax) return undefined
  for (let at = 0; at < fields.length; at = nextSpan(fields, at))
    if (spanBytes(fields, at) > inflatedBytesMax)
      return new BrokenRule(
        'INVALID_RECORD',
        `A record decompresses to ${spanBytes(fields, at)} bytes, and the topic's max.decompressed.message.bytes is ${inflatedBytesMax}.`,
      )
  return undefined
}
