import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import type { ConnectionOptions, TlsOptions } from 'node:tls'
import { SynodError } from '../errors.ts'
import { dialOptions, listenOptions, type Pems, type Port } from './tls-options.ts'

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
  /** When the first certificate in `certFile` expires. It may be that of a CA. */
  readonly expiresAtMs: number
  readonly listen: TlsOptions
  readonly dial: ConnectionOptions
}

/** Operators are warned this long before a certificate expires. */
export const EXPIRY_WARNING_MS = 14 * 86_400_000

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*(?:-----END CERTIFICATE-----)?/g

/** Errors: 'invalid-config', with a sentence that names the setting and its file. */
export function loadCertificates(port: Port, files: TlsFiles): Certificates {
  const read = <T>(setting: keyof TlsFiles, parse: (text: string) => T): T => {
    try {
      return parse(readFileSync(files[setting] ?? '', 'utf8'))
    } catch (error) {
      const isDenied = (error as NodeJS.ErrnoException).code === 'EACCES'
      throw invalid(
        `${port}.tls.${setting} ${files[setting]} cannot be used: ${reasonOf(error)}.`,
        isDenied
          ? `Give the file to the broker's user, for example: chown synod ${files[setting]}`
          : undefined,
      )
    }
  }
  const authorities = (setting: 'caFile' | 'clientCaFile') =>
    files[setting] === undefined ? undefined : pemOf(read(setting, parseCertificates))

  const chain = read('certFile', parseCertificates)
  const [own] = chain
  const key = read('keyFile', parsePrivateKey)
  if (!own.checkPrivateKey(key))
    throw invalid(
      `The key in ${files.keyFile} does not belong to the first certificate in ${files.certFile}.`,
    )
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

/** Throws if there is no certificate, or a damaged one. OpenSSL would skip it silently in a list of CAs. */
export function parseCertificates(pem: string): [X509Certificate, ...X509Certificate[]] {
  const [first, ...others] = (pem.match(CERTIFICATE) ?? []).map((block) => {
    try {
      return new X509Certificate(block)
    } catch {
      throw new Error('it has a damaged or incomplete certificate')
    }
  })
  if (first === undefined) throw new Error('it has no certificate in PEM format')
  return [first, ...others]
}

function parsePrivateKey(pem: string) {
  if (pem.includes('ENCRYPTED')) throw new Error('its key has a passphrase, which `openssl pkey` can remove')
  try {
    return createPrivateKey(pem)
  } catch {
    throw new Error('it has no private key in PEM format')
  }
}

function pemOf(certificates: readonly X509Certificate[]): string {
  return certificates.map((certificate) => certificate.toString()).join('')
}

function reasonOf(error: unknown): string {
  const { code, message, reason } = error as NodeJS.ErrnoException & { reason?: string }
  if (code === 'ENOENT') return 'the file does not exist'
  return code === 'EACCES' ? 'this user may not read it' : (reason ?? message)
}

function invalid(
  sentence: string,
  hint = '`synod tls show FILE` describes a certificate, and `synod tls init HOST` creates one. See docs/encryption.md.',
): SynodError {
  return new SynodError('invalid-config', sentence, { hint })
}
