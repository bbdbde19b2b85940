import { client } from '../support/group-cluster.ts'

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
