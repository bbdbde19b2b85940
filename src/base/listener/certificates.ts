import { createPrivateKey, type X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { checkServerIdentity, type ConnectionOptions, type TlsOptions } from 'node:tls'
import { sh } from '../codec/shell-word.ts'
import { SynodError } from '../errors.ts'
import { dialOptions, listenOptions, type Pems, type Port } from './tls-options.ts'
import { binaryFault, hasExpired, parseCertificates, pemOf, trustAnchors } from './trust-anchors.ts'

/** The TLS settings of one port. Without `certFile`, the port has no TLS. */
export interface TlsFiles {
  readonly certFile?: string | undefined
  readonly keyFile?: string | undefined
  readonly caFile?: string | undefined
  readonly clientCaFile?: string | undefined
}

/** The checked contents of the TLS files of one port. */
export interface Certificates {
  /** The broker's own certificate. */
  readonly own: X509Certificate
  /** The earliest expiry among the certificates in `certFile`, which may be that of a CA. */
  readonly expiresAtMs: number
  readonly listen: TlsOptions
  readonly dial: ConnectionOptions
}

/** Operators are warned this long before a certificate expires. */
export const EXPIRY_WARNING_MS = 14 * 86_400_000

const USAGES = { serverAuth: '1.3.6.1.5.5.7.3.1', clientAuth: '1.3.6.1.5.5.7.3.2' }

/** Reads and checks a port's TLS files, or throws 'invalid-config'. `dialledHost` is the name that other brokers connect to. */
export function loadCertificates(port: Port, files: TlsFiles, dialledHost?: string): Certificates {
  const read = <T>(setting: keyof TlsFiles, parse: (text: string) => T): T => {
    try {
      return parse(readFileSync(files[setting] ?? '', 'utf8'))
    } catch (error) {
      const isDenied = (error as NodeJS.ErrnoException).code === 'EACCES'
      throw invalid(
        `${port}.tls.${setting} ${files[setting]} cannot be used: ${reasonOf(error)}.`,
        isDenied
          ? sh`Give the file to the broker's user, for example: chown synod ${files[setting]!}`
          : undefined,
      )
    }
  }
  const authorities = (setting: 'caFile' | 'clientCaFile') =>
    files[setting] === undefined ? undefined : read(setting, trustAnchors)

  const listed = read('certFile', parseCertificates)
  const key = read('keyFile', parsePrivateKey)
  const isIssuer = (ca: X509Certificate) =>
    listed.some((each) => each.subject !== ca.subject && each.checkIssued(ca))
  const matching = listed.filter((each) => !isIssuer(each) && each.checkPrivateKey(key))
  const own = matching.find((certificate) => !hasExpired(certificate)) ?? matching[0]
  if (own === undefined)
    throw invalid(
      `The key in ${files.keyFile} does not belong to the broker's certificate in ${files.certFile}.`,
    )
  checkFitness(own, port, files, dialledHost)
  const chain = chainOf(own, listed)
  const pems: Pems = {
    cert: pemOf(chain),
    key: key.export({ type: 'pkcs8', format: 'pem' }),
    ca: authorities('caFile'),
    clientCa: authorities('clientCaFile'),
  }
  const expiresAtMs = Math.min(...chain.map(({ validTo }) => Date.parse(validTo)))
  try {
    return { own, expiresAtMs, listen: listenOptions(port, pems), dial: dialOptions(pems) }
  } catch (error) {
    throw invalid(`${port}.tls.certFile ${files.certFile} cannot be used: ${reasonOf(error)}.`)
  }
}

/** Refuses a certificate that every peer would reject. Otherwise only the peers would learn why. */
function checkFitness(
  own: X509Certificate,
  port: Port,
  files: TlsFiles,
  dialledHost: string | undefined,
): void {
  const subject = `The certificate in ${port}.tls.certFile ${files.certFile}`
  // Node's `keyUsage` is the extended key usage. A certificate without one may be used for everything.
  const lacks = (usage: keyof typeof USAGES) =>
    (own.keyUsage as string[] | undefined)?.includes(USAGES[usage]) === false
  if (lacks('serverAuth'))
    throw invalid(
      `${subject} is not for servers, so every client would reject it.`,
      'Ask your CA for a certificate with the extended key usage serverAuth.',
    )
  if (port === 'internal' && files.clientCaFile !== undefined && lacks('clientAuth'))
    throw invalid(
      `${subject} is not for clients, so brokers with internal.tls.clientCaFile would reject it.`,
      'Ask your CA for the extended key usage clientAuth, or remove internal.tls.clientCaFile: the cluster secret already authenticates brokers.',
    )
  if (dialledHost !== undefined && checkServerIdentity(dialledHost, own.toLegacyObject()) !== undefined)
    throw invalid(
      `${subject} does not name ${dialledHost}, at which the other brokers connect. Its names are: ${own.subjectAltName ?? 'none'}.`,
      'Add that DNS name or IP address to the certificate, or remove internal.tls: brokers then encrypt with the cluster secret.',
    )
}

/** Sorts a file's certificates so that each precedes its issuer. Drops an expired one if an unexpired one has the same subject. */
function chainOf(own: X509Certificate, listed: readonly X509Certificate[]): X509Certificate[] {
  const isRenewed = (old: X509Certificate) =>
    hasExpired(old) && listed.some((each) => each.subject === old.subject && !hasExpired(each))
  const others = listed.filter((each) => !isRenewed(each))
  const chain = new Set([own])
  for (const certificate of chain)
    for (const each of others) if (certificate.checkIssued(each)) chain.add(each)
  return [...new Set([...chain, ...others])]
}

function parsePrivateKey(pem: string) {
  if (/BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(pem))
    throw new Error('its key has a passphrase, which `openssl pkey -in FILE` removes')
  try {
    return createPrivateKey(pem)
  } catch {
    throw new Error(binaryFault(pem) ?? 'it has no private key in PEM format')
  }
}

function reasonOf(error: unknown): string {
  const { code, message, reason } = error as NodeJS.ErrnoException & { reason?: string }
  if (code === 'ENOENT') return 'the file does not exist'
  return code === 'EACCES' ? 'this user may not read it' : (reason ?? message)
}

function invalid(
  sentence: string,
  hint = '`synod tls show FILE` describes a certificate, and `synod tls init HOST` creates one. See docs/guides/encryption.md.',
): SynodError {
  return new SynodError('invalid-config', sentence, { hint })
}
