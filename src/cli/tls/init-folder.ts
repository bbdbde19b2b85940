import { X509Certificate } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { createFolderDurably, renameDurably, writeFileDurably } from '../../base/files.ts'
import { messageOf } from '../../base/errors.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { Authority, type KeyPair } from './authority.ts'

/** File names are relative to `folder`. */
export interface TlsFolder {
  readonly folder: string
  readonly isNewCa: boolean
  readonly caFile: string
  readonly caKeyFile: string
  readonly hosts: readonly {
    readonly names: readonly string[]
    readonly certFile: string
    readonly keyFile: string
    readonly expiresAt: string
  }[]
}

const CA = 'ca'
/** The suffix of a certificate whose key may not be saved yet. */
const PENDING = '.pending'
/** Every certificate also has these names, for commands on the broker's own machine and for forwarded ports. */
const LOCAL_NAMES = ['localhost', '127.0.0.1']
const DNS_NAME = /^(?:\*\.)?(?:[a-z0-9_][a-z0-9_-]{0,62}\.)*(?!\d+$)[a-z0-9_][a-z0-9_-]{0,62}$/

/** Issues a certificate for each host with the CA in the folder, which it creates if there is none. */
export async function initFolder(folder: string, hosts: readonly string[]): Promise<TlsFolder> {
  const brokers = hosts.map((host) => host.toLowerCase().split(',').map(checkedName))
  const { certFile: caFile, keyFile: caKeyFile } = filesOf(CA)
  const has = (file: string): boolean => existsSync(join(folder, file))
  if (has(caKeyFile) && !has(caFile) && has(caFile + PENDING))
    await renameDurably(join(folder, caFile + PENDING), join(folder, caFile))
  const isNewCa = !has(caFile) && !has(caKeyFile)
  const authority = isNewCa ? await Authority.create() : openAuthority(folder)
  if (isNewCa) await writePair(folder, CA, authority.pair)
  const issued: TlsFolder['hosts'][number][] = []
  for (const names of brokers) {
    const [commonName = ''] = names
    const all = [...new Set([...names, ...LOCAL_NAMES])]
    const ip = all.filter((name) => isIP(name) !== 0)
    const pair = await authority.issue({ commonName, ip, dns: all.filter((name) => !ip.includes(name)) })
    await writePair(folder, commonName, pair)
    const expiresAt = new Date(new X509Certificate(pair.cert).validTo).toISOString()
    issued.push({ names, ...filesOf(commonName), expiresAt })
  }
  return { folder, isNewCa, caFile, caKeyFile, hosts: issued }
}

function checkedName(name: string): string {
  if (name === CA)
    throw new CommandError(EXIT.usage, `A host named '${CA}' would overwrite the files of the CA.`)
  const isAddress = isIP(name) !== 0 && !name.includes('%') && name !== '0.0.0.0' && name !== '::'
  if (isAddress || DNS_NAME.test(name)) return name
  throw new CommandError(EXIT.usage, `'${name}' is not the name or IP address of a host.`, {
    hint: 'Give what clients and other brokers connect to, without a scheme or port: 10.0.0.1 or broker-1.example.com.',
  })
}

function filesOf(name: string): { readonly certFile: string; readonly keyFile: string } {
  const stem = name.replace('*', 'wildcard').replaceAll(':', '_')
  return { certFile: `${stem}.pem`, keyFile: `${stem}.key` }
}

function openAuthority(folder: string): Authority {
  const { certFile, keyFile } = filesOf(CA)
  const read = (file: string) => readFileSync(join(folder, file), 'utf8')
  try {
    return new Authority({ cert: read(certFile), key: read(keyFile) })
  } catch (error) {
    throw new CommandError(EXIT.usage, `The CA in ${folder} cannot be used: ${messageOf(error)}.`, {
      hint: `Restore its ${certFile} and ${keyFile}, or create a new CA in another --folder.`,
    })
  }
}

/** The certificate is saved before the key and gets its name last, so that a crash never leaves a key without its certificate. */
async function writePair(folder: string, name: string, { cert, key }: KeyPair): Promise<void> {
  const { certFile, keyFile } = filesOf(name)
  try {
    await createFolderDurably(folder, 0o777)
    await writeFileDurably(join(folder, certFile + PENDING), cert, { mode: 0o644 })
    await writeFileDurably(join(folder, keyFile), key)
    await renameDurably(join(folder, certFile + PENDING), join(folder, certFile))
  } catch (error) {
    throw new CommandError(EXIT.dataFolder, `Cannot write to ${folder}: ${messageOf(error)}.`)
  }
}
