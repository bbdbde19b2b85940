import { clusterSecretToken } from '../../services/access/tokens.ts'
import { loadAdminSettings, type ConfigInput } from '../../broker/config/config.ts'
import { isLoopbackUrl } from '../../base/loopback.ts'
import { clusterFilePath, readClusterFile } from '../dev/cluster-file.ts'
import { brokerAt } from '../doctor/probe.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { listenerUrl, localUrl } from '../client/errors.ts'
import { asCommandError } from '../start-failure.ts'
import { useCredential } from '../client/credentials.ts'
import { trustBrokerCertificate } from '../access/trust.ts'

/** A broker on this machine. A user who can read its cluster secret is an administrator. */
export interface LocalBroker {
  readonly url: string
  readonly secret: Buffer | undefined
}

/** Reads a broker's settings, and trusts its certificate from now on. */
export function brokerOfSettings(input: ConfigInput): LocalBroker {
  let settings: ReturnType<typeof loadAdminSettings>
  try {
    settings = loadAdminSettings(input)
  } catch (error) {
    throw asCommandError(error)
  }
  const { certFile } = settings.public.tls
  if (certFile !== undefined) trustBrokerCertificate(certFile)
  return { url: listenerUrl(settings.public), secret: settings.clusterSecrets[0] }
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
  for (const url of urls) if ((await brokerAt(url)) !== undefined) return { url, secret }
  return { url: urls[0]!, secret }
}

/** From now on, each request to `url` carries a new token of the cluster secret, if the broker has one. */
export function actAsAdministrator({ secret, url: ownUrl }: LocalBroker, url = ownUrl): void {
  if (secret === undefined) return
  // The broker would reject the token, but an eavesdropper could still use it.
  if (!/^https:/i.test(url) && !isLoopbackUrl(url) && new URL(url).hostname !== new URL(ownUrl).hostname)
    throw new CommandError(EXIT.usage, `The cluster secret is not used over plain HTTP to ${url}.`, {
      hint: 'Run the command on that broker’s machine, or use a key.',
    })
  useCredential(() => clusterSecretToken(secret))
}
