import { readFileSync } from 'node:fs'
import { checkServerIdentity, rootCertificates, type ConnectionOptions } from 'node:tls'
import { messageOf } from '../../base/errors.ts'
import { parseCertificates, pemOf, trustAnchors } from '../../base/listener/trust-anchors.ts'
import { CommandError, EXIT } from '../process/errors.ts'

/** The credentials that this process sends to brokers, and the certificates that it trusts. Both are read on demand. Errors: `usage`. */
export interface ClientCredentials {
  /** The API key or token for the next request. */
  readonly key: () => string | undefined
  /** The TLS options for connections to brokers, or undefined to use Node's defaults. */
  readonly tls: () => ConnectionOptions | undefined
}

export const FROM_ENVIRONMENT: ClientCredentials = { key: keyFromEnvironment, tls: tlsFromEnvironment }

/** Sends no key, for plain HTTP to local brokers. The credentials in the environment may belong to another cluster. */
export const NO_CREDENTIALS: ClientCredentials = { key: () => undefined, tls: () => undefined }

/** Reads SYNOD_API_KEY, or rereads SYNOD_API_KEY_FILE, which may change. There is no flag, as every local user can see a command line. */
export function keyFromEnvironment(): string | undefined {
  const [text, file] = [variable('SYNOD_API_KEY'), variable('SYNOD_API_KEY_FILE')]
  if (text !== undefined && file !== undefined)
    throw new CommandError(EXIT.usage, 'Both SYNOD_API_KEY and SYNOD_API_KEY_FILE are set.', {
      hint: 'Unset one.',
    })
  const key = (file === undefined ? text : readNamedFile('SYNOD_API_KEY_FILE', file))?.trim()
  // Accept only printable ASCII. `fetch` would reject other characters with an error that reveals the key.
  if (key === undefined || /^[!-~]+$/.test(key)) return key
  throw new CommandError(EXIT.usage, `${file ?? 'SYNOD_API_KEY'} does not hold an API key or a token.`, {
    hint: 'It must hold only the secret that `synod api-key create` printed.',
  })
}

/** Reads an environment variable. An empty value counts as unset, as is usual in shells and containers. */
export function variable(name: string): string | undefined {
  return process.env[name] === '' ? undefined : process.env[name]
}

export function readNamedFile(setting: string, file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch (error) {
    // A key that was put into the wrong variable must not be printed.
    const reason = file.startsWith('synod_') ? 'it must be a path, not a secret' : messageOf(error)
    throw new CommandError(EXIT.usage, `${setting} cannot be read: ${reason}.`)
  }
}

/** Whether a URL reported by the cluster is plain HTTP although the user chose HTTPS. Such a URL must not get credentials. */
export function isDowngrade(givenUrl: string, discoveredUrl: string): boolean {
  return /^https:/i.test(givenUrl) && !/^https:/i.test(discoveredUrl)
}

/** SYNOD_CA_FILE replaces the public CAs, like `curl --cacert`. */
function tlsFromEnvironment(): ConnectionOptions | undefined {
  const file = variable('SYNOD_CA_FILE')
  return file === undefined ? undefined : readPem('SYNOD_CA_FILE', file, trustAnchors)
}

/** TLS options that also trust the chain in a broker's certificate file, and accept that broker under any name, such as localhost. */
export function trustingBroker(certFile: string): ConnectionOptions {
  const chain = readPem('public.tls.certFile', certFile, parseCertificates)
  return {
    ca: [pemOf(chain), tlsFromEnvironment()?.ca ?? rootCertificates].flat(),
    allowPartialTrustChain: true,
    checkServerIdentity: (host, peer) =>
      chain.some(({ raw }) => raw.equals(peer.raw)) ? undefined : checkServerIdentity(host, peer),
  }
}

function readPem<T>(setting: string, file: string, parse: (pem: string) => T): T {
  const text = readNamedFile(setting, file)
  try {
    return parse(text)
  } catch (error) {
    throw new CommandError(EXIT.usage, `${setting} ${file} cannot be used: ${messageOf(error)}.`)
  }
}
