import { checkServerIdentity, rootCertificates, type ConnectionOptions } from 'node:tls'
import { parseCertificates, pemOf, trustAnchors } from '../../base/listener/trust-anchors.ts'
import { codeOf, CommandError, EXIT, messageOf } from '../process/errors.ts'
import { readNamedFile, variable } from '../client/credentials.ts'

type Dispatcher = NonNullable<RequestInit['dispatcher']>

let options: ConnectionOptions | undefined
let dispatcher: Dispatcher | undefined

/** Which certificates this process accepts from brokers. SYNOD_CA_FILE replaces the public CAs, like `curl --cacert`. */
function tlsOptions(): ConnectionOptions {
  const file = variable('SYNOD_CA_FILE')
  return (options ??= file === undefined ? {} : read('SYNOD_CA_FILE', file, trustAnchors))
}

/** Also accepts the chain in a broker's certificate file, and that broker under any name, such as localhost. */
export function trustBrokerCertificate(certFile: string): void {
  const chain = read('public.tls.certFile', certFile, parseCertificates)
  options = {
    ca: [pemOf(chain), tlsOptions().ca ?? rootCertificates].flat(),
    allowPartialTrustChain: true,
    checkServerIdentity: (host, peer) =>
      chain.some(({ raw }) => raw.equals(peer.raw)) ? undefined : checkServerIdentity(host, peer),
  }
  dispatcher = undefined
}

/** The options with which `fetch` applies `tlsOptions`. */
export function fetchTrust(): Pick<RequestInit, 'dispatcher'> {
  const connect = tlsOptions()
  if (connect.ca === undefined) return {}
  return { dispatcher: (dispatcher ??= new (agentClass())({ connect })) }
}

/** Node does not export the agent of its `fetch`, but creates a global one when `Headers` is first used. */
function agentClass(): new (options: object) => Dispatcher {
  void new Headers()
  const agents = [2, 1].map((version): unknown =>
    Reflect.get(globalThis, Symbol.for(`undici.globalDispatcher.${version}`)),
  )
  return agents.find((agent) => agent !== undefined)?.constructor as ReturnType<typeof agentClass>
}

function read<T>(setting: string, file: string, parse: (pem: string) => T): T {
  const text = readNamedFile(setting, file)
  try {
    return parse(text)
  } catch (error) {
    throw new CommandError(EXIT.usage, `${setting} ${file} cannot be used: ${messageOf(error)}.`)
  }
}

/** Explains a failed TLS handshake, which no retry can fix. Undefined for other failures. */
export function handshakeError(url: string, error: unknown): CommandError | undefined {
  const cause = error instanceof Error ? error.cause : undefined
  const code = codeOf(cause)
  const failed = (sentence: string, hint: string) =>
    new CommandError(EXIT.unavailable, sentence, { hint, cause })
  if (code === 'ERR_SSL_WRONG_VERSION_NUMBER' || code === 'ERR_SSL_PACKET_LENGTH_TOO_LONG')
    return failed(`${url} does not use TLS.`, 'Use http://, or set public.tls on the broker.')
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    const names = (cause as { cert?: { subjectaltname?: string } }).cert?.subjectaltname ?? 'other names'
    return failed(
      `The certificate of ${url} is valid only for ${names.replaceAll(/(?:DNS|IP Address):/g, '')}.`,
      'Use one of these names in --url, or give the broker a certificate for this one.',
    )
  }
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID')
    return failed(
      `The certificate of ${url} ${code === 'CERT_HAS_EXPIRED' ? 'has expired' : 'is not valid yet'}.`,
      'Check the clock of this machine, and renew the certificate.',
    )
  if (!/^(UNABLE_TO_|CERT_|INVALID_CA|INVALID_PURPOSE)|SELF_SIGNED/.test(code)) return undefined
  const file = variable('SYNOD_CA_FILE')
  return failed(
    `The certificate of ${url} is not signed by ${file === undefined ? 'a public CA' : `a CA in ${file}`}.`,
    'Set SYNOD_CA_FILE to the certificate of the cluster’s CA, such as ca.pem of `synod tls init`.',
  )
}
