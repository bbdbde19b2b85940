import { isLoopbackUrl } from '../../base/loopback.ts'
import { loadAdminSettings, type ConfigInput } from '../../broker/config/config.ts'
import { clusterSecretToken } from '../../services/access/tokens.ts'
import { ClusterClient } from '../client/cluster-client.ts'
import {
  FROM_ENVIRONMENT,
  NO_CREDENTIALS,
  trustingBroker,
  type ClientCredentials,
} from '../client/credentials.ts'
import { brokerAt, listenerUrl, localUrl } from '../client/probe.ts'
import { clusterFilePath, readClusterFile } from '../dev/cluster-file.ts'
import { asCommandError, CommandError, EXIT } from '../process/errors.ts'

/** A broker on this machine. A user who can read its cluster secret is an administrator. */
export interface LocalBroker {
  readonly url: string
  readonly secret: Buffer | undefined
  readonly tls: ClientCredentials['tls']
}

/** Reads a broker's settings, and trusts its certificate. */
export function brokerOfSettings(input: ConfigInput): LocalBroker {
  let settings: ReturnType<typeof loadAdminSettings>
  try {
    settings = loadAdminSettings(input)
  } catch (error) {
    throw asCommandError(error)
  }
  const { certFile } = settings.public.tls
  const tls = certFile === undefined ? undefined : trustingBroker(certFile)
  return {
    url: listenerUrl(settings.public),
    secret: settings.clusterSecrets[0],
    tls: () => tls ?? FROM_ENVIRONMENT.tls(),
  }
}

/** The first running broker of a `synod dev` folder. */
export async function brokerOfDevFolder(folder: string): Promise<LocalBroker> {
  const cluster = readClusterFile(folder)
  if (cluster === undefined)
    throw new CommandError(EXIT.usage, `${clusterFilePath(folder)} does not exist.`, {
      hint: '--data takes the folder of `synod dev`. For `synod serve`, use --config.',
    })
  const { host = '127.0.0.1', brokers, clusterSecret } = cluster
  const urls = brokers.map(({ publicPort }) => localUrl({ host, port: publicPort }))
  const secret = Buffer.from(clusterSecret, 'hex')
  const { tls } = FROM_ENVIRONMENT
  for (const url of urls) if ((await brokerAt(url, NO_CREDENTIALS)) !== undefined) return { url, secret, tls }
  return { url: urls[0]!, secret, tls }
}

/** A client that authenticates each request with a fresh token signed by the broker's cluster secret, if it has one. */
export function asAdministrator(
  { secret, tls, url: ownUrl }: LocalBroker,
  urls: readonly string[],
): ClusterClient {
  if (secret === undefined) return new ClusterClient(urls, { ...FROM_ENVIRONMENT, tls })
  // Never send the admin token over plain HTTP to another host. The broker would reject it, but an eavesdropper could use it.
  const exposed = urls.find(
    (url) =>
      !url.startsWith('https:') && !isLoopbackUrl(url) && new URL(url).hostname !== new URL(ownUrl).hostname,
  )
  if (exposed !== undefined)
    throw new CommandError(EXIT.usage, `The cluster secret is not used over plain HTTP to ${exposed}.`, {
      hint: 'Run the command on that broker’s machine, or use an API key.',
    })
  return new ClusterClient(urls, { key: () => clusterSecretToken(secret), tls })
}
