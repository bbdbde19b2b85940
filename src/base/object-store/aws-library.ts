// All that the S3 store takes from Amazon's SDK. The SDK is large, so this module is loaded at the first request.
import { getProfileName, loadSharedConfigFiles } from '@smithy/core/config'

export { defaultProvider } from '@aws-sdk/credential-provider-node'

/** The region and the S3 endpoint of the current profile in ~/.aws, if it has them. */
export async function readAwsProfile(): Promise<{
  region: string | undefined
  endpoint: string | undefined
}> {
  const { configFile, credentialsFile } = await loadSharedConfigFiles()
  const name = getProfileName({})
  const profile = { ...configFile[name], ...credentialsFile[name] }
  const services = configFile[`services.${profile['services']}`]
  return { region: profile['region'], endpoint: services?.['s3.endpoint_url'] ?? profile['endpoint_url'] }
}
