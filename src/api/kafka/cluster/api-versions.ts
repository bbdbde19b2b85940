import { kafkaApi, type KafkaApi } from '../handler.ts'
import { KafkaError } from '../wire/errors.ts'
import { LAYOUTS } from '../wire/generated/layouts.ts'
import type { Response } from '../wire/messages.ts'

/** The feature levels that ApiVersions reports; clients need them to use newer transaction and group protocols. 30 means Kafka 4.3. */
const FEATURES = Object.entries({
  'metadata.version': 30,
  'transaction.version': 2,
  'group.version': 1,
  'share.version': 1,
})

export function apiKeysOf(apis: readonly KafkaApi[]): Response<'ApiVersions'>['apiKeys'] {
  return apis.map(({ name }) => {
    const { key, versions } = LAYOUTS[name]
    // librdkafka stops compressing unless Produce 0 is offered, although it never sends that version.
    return { apiKey: key, minVersion: name === 'Produce' ? 0 : versions[0], maxVersion: versions[1] }
  })
}

export function apiVersions(apis: () => readonly KafkaApi[]): KafkaApi {
  return kafkaApi('ApiVersions', {
    scope: 'cluster',
    isPublic: true,
    handle({ clusterId }, { caller }) {
      if (clusterId !== null && clusterId !== caller.ports.cluster.clusterId)
        throw new KafkaError('REBOOTSTRAP_REQUIRED', 'This broker belongs to another cluster.')
      return {
        apiKeys: apiKeysOf(apis()),
        supportedFeatures: FEATURES.map(([name, level]) => ({ name, minVersion: 1, maxVersion: level })),
        finalizedFeaturesEpoch: 1,
        finalizedFeatures: FEATURES.map(([name, level]) => ({
          name,
          minVersionLevel: level,
          maxVersionLevel: level,
        })),
      }
    },
    reject: (_request, failure) => failure,
  })
}
