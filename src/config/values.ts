import { readFileSync, statSync } from 'node:fs'
import { brokerId, type BrokerId } from '../types/ids.ts'
import type { Settings } from './schema.ts'

/** Where a listener binds. Port 0 lets the system choose one. */
export interface ListenAddress {
  readonly host: string
  readonly port: number
}

/** An initial member of the cluster, with its internal address. */
export interface Seed extends ListenAddress {
  readonly id: BrokerId
}

export type Report = (problem: string) => void

const SECRET_BYTES_MIN = 32

/** Reads `id=host:port`. */
export function parseSeed(text: string, report: Report): Seed[] {
  const match = /^([1-9]\d{0,4})=(\[[0-9a-fA-F:.]+\]|[^:\s]+):([1-9]\d{0,4})$/.exec(text)
  const [id, address, portNumber] = [Number(match?.[1]), match?.[2] ?? '', Number(match?.[3])]
  if (match === null || id > 65_535 || portNumber > 65_535) {
    report(`The seed '${text}' is not of the form id=host:port, for example 1=10.0.0.1:9080.`)
    return []
  }
  return [{ id: brokerId(id), host: address.replaceAll(/[[\]]/g, ''), port: portNumber }]
}

/** Reads the cluster secret from either setting. Messages never include the secret. */
export function readSecret(settings: Settings, report: Report): Buffer | undefined {
  const { clusterSecret, clusterSecretFile: file } = settings
  if (clusterSecret !== undefined && file !== undefined)
    report('Set clusterSecret or clusterSecretFile, not both.')
  let text = clusterSecret
  if (file !== undefined) {
    try {
      const found = statSync(file)
      // Never suggest chmod 600 for a folder such as /tmp.
      const isOpen = found.isFile() && (found.mode & 0o077) !== 0
      if (isOpen && process.platform !== 'win32')
        report(`${file} can be read by others: run chmod 600 ${file}.`)
      text = readFileSync(file, 'utf8').trim()
    } catch (error) {
      report(
        `The cluster secret ${file} cannot be read: ${error instanceof Error ? error.message : String(error)}.`,
      )
      return undefined
    }
  }
  if (text === undefined) return undefined
  if (!/^([0-9a-fA-F]{2})+$/.test(text) || text.length < SECRET_BYTES_MIN * 2) {
    report(
      `The cluster secret must be at least ${SECRET_BYTES_MIN * 2} hex digits: openssl rand -hex ${SECRET_BYTES_MIN} generates one.`,
    )
    return undefined
  }
  return Buffer.from(text, 'hex')
}
