import { after } from 'node:test'
import { startKafkaCluster } from '../support/kafka-cluster.ts'

/** The files of this folder run in one process, and share these. */
export const cluster = await startKafkaCluster({ after }, 3, { groupShards: '2' })
export const client = await cluster.connectShared()

/** Sets Kafka's settings of a group, and returns the error code. Null restores a default. */
export async function configure(
  group: string,
  settings: Record<string, string | null>,
  via = client,
): Promise<number> {
  const configs = Object.entries(settings).map(([name, value]) => ({
    name,
    value,
    configOperation: Number(value === null),
  }))
  const resources = [{ resourceType: 32, resourceName: group, configs }]
  return (await via.call('IncrementalAlterConfigs', { resources })).responses[0]!.errorCode
}
