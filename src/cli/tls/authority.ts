import {
  createHash,
  createPrivateKey,
  generateKeyPairSync,
  randomBytes,
  sign,
  X509Certificate,
  type KeyObject,
} from 'node:crypto'
import { isIPv4 } from 'node:net'
import { bits, integer, objectId, octets, sequence, set, tagged, time, TRUE, utf8 } from './der.ts'

/** A certificate and its private key, both in PEM format. */
export interface KeyPair {
  readonly cert: string
  readonly key: string
}

export interface Subject {
  readonly commonName: string
  readonly dns?: readonly string[]
  readonly ip?: readonly string[]
  readonly uri?: readonly string[]
  /** Default: in a year, the longest time that Mozilla recommends for servers. */
  readonly expiresAtMs?: number
}

const DAY_MS = 86_400_000
const CERTIFICATE_MS = 365 * DAY_MS
const AUTHORITY_MS = 3_652 * DAY_MS
/** A certificate is valid from an hour ago, so that a machine with a slow clock accepts it. */
const BACKDATE_MS = 3_600_000
const COMMON_NAME_LENGTH_MAX = 64
const AUTHORITY_NAME = /^CN=(Synod CA [0-9a-f]{8})$/

const ID = {
  ecdsaWithSha256: objectId('1.2.840.10045.4.3.2'),
  commonName: objectId('2.5.4.3'),
  subjectKeyId: objectId('2.5.29.14'),
  keyUsage: objectId('2.5.29.15'),
  subjectAltName: objectId('2.5.29.17'),
  basicConstraints: objectId('2.5.29.19'),
  authorityKeyId: objectId('2.5.29.35'),
  extendedKeyUsage: objectId('2.5.29.37'),
  serverAuth: objectId('1.3.6.1.5.5.7.3.1'),
  clientAuth: objectId('1.3.6.1.5.5.7.3.2'),
}
const DIGITAL_SIGNATURE = bits(Buffer.from([0x80]), 7)
const SIGNS_CERTIFICATES_AND_CRLS = bits(Buffer.from([0x06]), 1)

interface Party {
  readonly name: string
  readonly publicKey: KeyObject
  readonly privateKey: KeyObject
}

/** A private certificate authority. It issues X.509 certificates (RFC 5280) with P-256 keys. */
export class Authority {
  readonly pair: KeyPair
  readonly #party: Party

  /** The name is random, so that an old and a new CA can be trusted at the same time. */
  static create(): Authority {
    const party = newParty(`Synod CA ${randomBytes(4).toString('hex')}`)
    return new Authority(
      certify(party, party, Date.now() + AUTHORITY_MS, [
        critical(ID.basicConstraints, sequence(TRUE, integer(0))),
        critical(ID.keyUsage, SIGNS_CERTIFICATES_AND_CRLS),
      ]),
    )
  }

  /** Throws if the pair does not come from `create`. */
  constructor(pair: KeyPair) {
    const certificate = new X509Certificate(pair.cert)
    const privateKey = createPrivateKey(pair.key)
    const [, name] = AUTHORITY_NAME.exec(certificate.subject) ?? []
    if (name === undefined) throw new Error('`synod tls init` did not create it')
    if (!certificate.checkPrivateKey(privateKey))
      throw new Error('the key does not belong to the certificate')
    this.pair = { cert: certificate.toString(), key: pair.key }
    this.#party = { name, publicKey: certificate.publicKey, privateKey }
  }

  /** The certificate is for servers and clients. That of the CA follows it, so `cert` is a complete chain. */
  issue({ commonName, dns = [], ip = [], uri = [], expiresAtMs }: Subject): KeyPair {
    const names = [
      ...dns.map((name) => tagged(0x82, Buffer.from(name))),
      ...uri.map((name) => tagged(0x86, Buffer.from(name))),
      ...ip.map((address) => tagged(0x87, addressBytes(address))),
    ]
    const party = newParty(commonName.slice(0, COMMON_NAME_LENGTH_MAX))
    const { cert, key } = certify(
      party,
      this.#party,
      expiresAtMs ?? Date.now() - BACKDATE_MS + CERTIFICATE_MS,
      [
        critical(ID.basicConstraints, sequence()),
        critical(ID.keyUsage, DIGITAL_SIGNATURE),
        extension(ID.extendedKeyUsage, sequence(ID.serverAuth, ID.clientAuth)),
        ...(names.length === 0 ? [] : [extension(ID.subjectAltName, sequence(...names))]),
      ],
    )
    return { cert: cert + this.pair.cert, key }
  }
}

function newParty(name: string): Party {
  return { name, ...generateKeyPairSync('ec', { namedCurve: 'P-256' }) }
}

function certify(subject: Party, issuer: Party, expiresAtMs: number, extensions: readonly Buffer[]): KeyPair {
  const algorithm = sequence(ID.ecdsaWithSha256)
  const signed = sequence(
    tagged(0xa0, integer(2)),
    integer(1, ...randomBytes(16)),
    algorithm,
    nameOf(issuer),
    sequence(time(Date.now() - BACKDATE_MS), time(expiresAtMs)),
    nameOf(subject),
    publicKeyOf(subject),
    tagged(
      0xa3,
      sequence(
        ...extensions,
        extension(ID.subjectKeyId, octets(keyIdOf(subject))),
        extension(ID.authorityKeyId, sequence(tagged(0x80, keyIdOf(issuer)))),
      ),
    ),
  )
  const certificate = sequence(signed, algorithm, bits(sign('sha256', signed, issuer.privateKey)))
  return {
    cert: new X509Certificate(certificate).toString(),
    key: subject.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  }
}

const extension = (id: Buffer, value: Buffer): Buffer => sequence(id, octets(value))
const critical = (id: Buffer, value: Buffer): Buffer => sequence(id, TRUE, octets(value))
const nameOf = ({ name }: Party): Buffer => sequence(set(sequence(ID.commonName, utf8(name))))
const publicKeyOf = ({ publicKey }: Party): Buffer => publicKey.export({ type: 'spki', format: 'der' })
const keyIdOf = (party: Party): Buffer =>
  createHash('sha256').update(publicKeyOf(party)).digest().subarray(0, 20)

function addressBytes(address: string): Buffer {
  if (isIPv4(address)) return Buffer.from(address.split('.').map(Number))
  // The URL parser rewrites an embedded IPv4 address as hex groups.
  const halves = new URL(`http://[${address}]`).hostname.slice(1, -1).split('::')
  const [before = '', after = ''] = halves.map((half) =>
    half.split(':').reduce((hex, group) => hex + group.padStart(4, '0'), ''),
  )
  return Buffer.from(before + after.padStart(32 - before.length, '0'), 'hex')
}
