import type { RecordId } from '../../../../src/services/groups/port/status.ts'
import type { Idempotency } from '../../../../src/services/log/port/record.ts'
import { textRecord } from '../../../support/cluster.ts'
import { FINGERPRINT } from '../../brokers/clients/producer.ts'
import { OUTPUT_TOPIC, type TestedGroup } from '../tested-group.ts'
import type { Caller } from './caller.ts'

/** Stores the output of a record, as the client libraries do. Returns false if a later owner has fenced this one. */
export async function storeOutput(
  caller: Caller,
  group: TestedGroup,
  input: RecordId & { readonly source: string; readonly fence: number | undefined },
): Promise<boolean> {
  if (!caller.stage.context.swarm.hasOutputs) return true
  const { source, fence, offset } = input
  const value = `${source}@${offset}`
  const idempotency: Idempotency =
    fence === undefined
      ? { kind: 'key', key: value, fingerprint: FINGERPRINT }
      : { kind: 'producer', id: source, epoch: fence, seq: offset, gaps: true }
  const batch = { partition: 0, records: [textRecord(value)], idempotency, expectedOffset: undefined }
  for (;;) {
    const response = await caller.call(
      `output ${value}`,
      async ({ topics, log }) =>
        log.append({ ...batch, topic: (await topics.find(OUTPUT_TOPIC))!, acks: 'majority' }),
      { expected: ['producer-fenced'] },
    )
    if ('value' in response) {
      if (response.value.duplicate) caller.stage.injected.add('duplicate output')
      group.outputs.set(value, input)
      return true
    }
    if (response.code === 'producer-fenced') return false
    await caller.backOff()
  }
}
