import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Authority, type KeyPair, type Subject } from '../../../src/cli/tls/authority.ts'

export const LOCALHOST: Subject = { commonName: 'localhost', dns: ['localhost'], ip: ['127.0.0.1'] }

/**
 * A CA with the TLS files of one broker in a folder. For a client certificate, call
 * `authority.issue({ commonName, dns, uri })`.
 */
export class TestCertificates {
  readonly authority: Authority
  readonly caFile: string
  readonly certFile: string
  readonly keyFile: string

  /** Without `authority`, a new one issues the certificate. */
  static async create(folder: string, authority?: Authority, subject = LOCALHOST): Promise<TestCertificates> {
    const files = new TestCertificates(folder, authority ?? (await Authority.create()))
    files.install(await files.authority.issue(subject))
    return files
  }

  private constructor(folder: string, authority: Authority) {
    this.authority = authority
    this.caFile = join(folder, 'ca.pem')
    this.certFile = join(folder, 'broker.pem')
    this.keyFile = join(folder, 'broker.key')
    this.trust(authority)
  }

  get ca(): string {
    return this.authority.pair.cert
  }

  /** Replaces the broker's certificate and key. */
  install({ cert, key }: KeyPair): void {
    replaceFile(this.certFile, cert)
    replaceFile(this.keyFile, key)
  }

  /** Replaces the contents of `caFile`. */
  trust(...authorities: readonly Authority[]): void {
    replaceFile(this.caFile, authorities.map(({ pair }) => pair.cert).join(''))
  }

  /** The flags of `synod serve`. Add `--public-tls-client-ca-file` with `caFile` for client certificates. */
  flags(port: 'public' | 'internal'): string[] {
    const pair = [`--${port}-tls-cert-file`, this.certFile, `--${port}-tls-key-file`, this.keyFile]
    return port === 'public' ? pair : [...pair, '--internal-tls-ca-file', this.caFile]
  }
}

/** A running broker never sees half of the file. */
export function replaceFile(path: string, text: string): void {
  writeFileSync(`${path}.new`, text, { mode: 0o600 })
  renameSync(`${path}.new`, path)
}
