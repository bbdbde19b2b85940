import { readFileSync, statSync } from 'node:fs'
import { isIP } from 'node:net'
import { sh } from '../../base/codec/shell-word.ts'
import { brokerId, type BrokerId } from '../../base/ids.ts'
import type { ValidSettings } from './schema.ts'

/** Where a listener binds. Port 0 lets the system choose one. */
export interface ListenAddress {
  readonly host: string
  readonly port: number
}

/** An initial member of the cluster, with its internal address. */
export interface Seed extends ListenAddress {
  readonly id: BrokerId
}

export type ReportProblem = (problem: string) => void

const SECRET_BYTES_MIN = 32
/** The most cluster secrets at one time. It is limited, because a forged message must be checked against each. */
const SECRETS_MAX = 3

/** Reads `host:port`, where an IPv6 address is in brackets. */
export function parseAddress(text: string): { readonly host: string; readonly port: number } | undefined {
  const [, host, port] = /^(\[[0-9a-fA-F:.]+\]|[^:\s]{1,255}):([1-9]\d{0,4})$/.exec(text) ?? []
  return host === undefined || Number(port) > 65_535
    ? undefined
    : { host: host.replaceAll(/[[\]]/g, ''), port: Number(port) }
}

/** Reads `id=host:port`. */
export function parseSeed(text: string, report: ReportProblem): Seed[] {
  const [, id, rest = ''] = /^([1-9]\d{0,4})=(.*)$/.exec(text) ?? []
  const address = parseAddress(rest)
  if (address === undefined || Number(id) > 65_535) {
    report(`The seed '${text}' is not of the form id=host:port, for example 1=10.0.0.1:9080.`)
    return []
  }
  return [{ id: brokerId(Number(id)), ...address }]
}

/** Reads the cluster secrets from either setting, one from each line. Messages never include a secret. */
export function readSecrets(
  settings: Pick<ValidSettings, 'clusterSecret' | 'clusterSecretFile'>,
  report: ReportProblem,
): Buffer[] {
  const { clusterSecret, clusterSecretFile: file } = settings
  if (clusterSecret !== undefined && file !== undefined)
    report('Set clusterSecret or clusterSecretFile, not both.')
  const text = file === undefined ? clusterSecret : readSecretFile(file, report)
  if (text === undefined) return []
  const lines = text.trim().split(/\s+/)
  if (lines.some((line) => !/^([0-9a-fA-F]{2})+$/.test(line) || line.length < SECRET_BYTES_MIN * 2)) {
    report(
      `The cluster secret must be at least ${SECRET_BYTES_MIN * 2} hex digits: openssl rand -hex ${SECRET_BYTES_MIN} generates one.`,
    )
    return []
  }
  if (lines.length > SECRETS_MAX)
    report(
      `There are ${lines.length} cluster secrets, but at most ${SECRETS_MAX} are allowed: remove the oldest.`,
    )
  return lines.map((line) => Buffer.from(line, 'hex'))
}

function readSecretFile(file: string, report: ReportProblem): string | undefined {
  let text: string
  try {
    text = readFileSync(file, 'utf8')
  } catch (error) {
    report(`The cluster secret ${file} cannot be read: ${(error as Error).message}.`)
    return undefined
  }
  const { mode, uid } = statSync(file)
  // Require owner-only permissions. As in PostgreSQL, a root-owned file may be group-readable, which is how Kubernetes mounts secrets.
  if ((mode & (uid === 0 ? 0o037 : 0o077)) !== 0 && process.platform !== 'win32')
    report(`${file} can be read by others: run ${sh`chmod 600 ${file}`}.`)
  return text
}

/** Whether the text is an IP address, with or without the length of a network prefix. */
export function isNetwork(text: string): boolean {
  const [, address = '', bits = '0'] = /^([\da-f.:]+)(?:\/(\d{1,3}))?$/i.exec(text) ?? []
  return isIP(address) !== 0 && Number(bits) <= (isIP(address) === 4 ? 32 : 128)
}
