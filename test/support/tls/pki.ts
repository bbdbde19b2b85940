import { execFileSync } from 'node:child_process'
import { generateKeyPairSync, type KeyObject } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { KeyPair } from '../../../src/cli/tls/authority.ts'

export const KEY_TYPES = {
  'P-256': () => generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey,
  'P-384': () => generateKeyPairSync('ec', { namedCurve: 'P-384' }).privateKey,
  'P-521': () => generateKeyPairSync('ec', { namedCurve: 'P-521' }).privateKey,
  RSA: () => generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey,
  Ed25519: () => generateKeyPairSync('ed25519').privateKey,
}

interface Request {
  readonly key?: KeyObject | KeyPair
  readonly isExpired?: boolean
  /** In the syntax of OpenSSL's configuration. */
  readonly names?: string
  readonly usage?: string
}

/** Certificates from the `openssl` command, in the shapes that other PKIs produce and `synod tls init` does not. */
export class Pki {
  readonly #folder: string
  #files = 0

  constructor(folder: string) {
    this.#folder = folder
  }

  /** A root, if it has no issuer. */
  authority(name: string, issuer?: KeyPair, request: Request = {}): KeyPair {
    return this.#sign(name, issuer, request, ['basicConstraints=critical,CA:TRUE', 'keyUsage=keyCertSign'])
  }

  /** An empty name gives an empty subject. `cert` has no chain. */
  leaf(name: string, issuer: KeyPair, request: Request = {}): KeyPair {
    const { names = 'IP:127.0.0.1', usage } = request
    return this.#sign(name, issuer, request, [
      'basicConstraints=CA:FALSE',
      `subjectAltName=${name === '' ? 'critical,' : ''}${names}`,
      ...(usage === undefined ? [] : [`extendedKeyUsage=${usage}`]),
    ])
  }

  /** Returns the path of a new file. */
  file(contents: string | Buffer): string {
    const path = join(this.#folder, `${++this.#files}.pem`)
    writeFileSync(path, contents)
    return path
  }

  #sign(name: string, issuer: KeyPair | undefined, request: Request, extensions: string[]): KeyPair {
    const { key: given = KEY_TYPES['P-256'](), isExpired = false } = request
    const key = 'cert' in given ? given.key : given.export({ type: 'pkcs8', format: 'pem' }).toString()
    const keyFile = this.file(key)
    const signer =
      issuer === undefined
        ? ['-signkey', keyFile]
        : ['-CA', this.file(issuer.cert), '-CAkey', this.file(issuer.key), '-set_serial', String(this.#files)]
    const csr = openssl('req', '-new', '-key', keyFile, '-subj', name === '' ? '/' : `/CN=${name}`)
    const contents = ['-in', this.file(csr), '-extfile', this.file(extensions.join('\n'))]
    const cert = openssl('x509', '-req', ...contents, ...signer, '-days', isExpired ? '0' : '30')
    return { cert: cert.toString(), key }
  }
}

export function openssl(...args: readonly string[]): Buffer {
  return execFileSync('openssl', args, { stdio: 'pipe' })
}

/** The first pair, with the certificates of the others after its own. */
export function chain(own: KeyPair, ...issuers: readonly KeyPair[]): KeyPair {
  return { cert: [own, ...issuers].map(({ cert }) => cert).join(''), key: own.key }
}
