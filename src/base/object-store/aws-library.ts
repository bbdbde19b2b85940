// All that the S3 store takes from Amazon's SDK and the libraries for proxies. They are large, so this module is loaded at the first request.
import { Agent } from 'node:https'
import { getProfileName, loadSharedConfigFiles } from '@smithy/core/config'
import { HttpsProxyAgent } from 'https-proxy-agent'
import { getProxyForUrl } from 'proxy-from-env'
import { StoreError } from './store.ts'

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

/** Returns an agent that tunnels HTTPS requests through HTTPS_PROXY, or undefined if that variable is unset or NO_PROXY lists the host. */
export function proxyAgentFor(url: string): HttpsProxyAgent<string> | undefined {
  const proxy = url.startsWith('https:') ? getProxyForUrl(url) : ''
  if (proxy === '') return undefined
  if (/^https?:/.test(proxy) && URL.canParse(proxy)) return new HttpsProxyAgent(proxy, { keepAlive: true })
  // The message leaves the value out, because it may have a password.
  throw new StoreError('usage', 'HTTPS_PROXY must be a URL such as http://proxy.example.org:3128.')
}

/**
 * The agent for STS, where the role of a pod gets its credentials. Other credentials need no STS, so an unusable proxy fails only a
 * connection. Without an agent, that connection would bypass the proxy.
 */
export function stsAgentFor(region: string): Agent | HttpsProxyAgent<string> | undefined {
  try {
    return proxyAgentFor(`https://sts.${region}.amazonaws.com`)
  } catch (error) {
    const failing = new Agent()
    failing.createConnection = () => {
      throw error
    }
    return failing
  }
}
