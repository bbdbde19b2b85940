import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { accessSync, chmodSync, constants, readFileSync, realpathSync, rmSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createFolderDurably, writeFileDurably } from '../../base/files.ts'
import { codeOf, messageOf } from '../../base/errors.ts'
import { jsonFieldsOf } from '../../base/json.ts'
import { clusterSecretToken } from '../../services/access/tokens.ts'
import { NO_CREDENTIALS, type ClientCredentials } from '../client/credentials.ts'
import { CommandError, EXIT } from '../process/errors.ts'

/** One broker of the cluster that `dev` runs. */
export interface DevBroker {
  readonly id: number
  readonly publicPort: number
  readonly internalPort: number
  readonly kafkaPort?: number | undefined
}

/** The state that must survive a restart: broker ids, ports and the cluster secret. */
export interface DevClusterFile {
  readonly version: 1
  /** 64 hex digits. */
  readonly clusterSecret: string
  /** The address on which the brokers last listened. Commands with --data need it. */
  readonly host?: string
  /** The last --archive-target. A start without it must not fall back to another place, or the files would be split between the two. */
  readonly archiveTarget?: string
  readonly brokers: readonly DevBroker[]
}

export function clusterFilePath(folder: string): string {
  return join(folder, 'cluster.json')
}

export function newClusterSecret(): string {
  return randomBytes(32).toString('hex')
}

/** Undefined when the folder holds no cluster yet. */
export function readClusterFile(folder: string): DevClusterFile | undefined {
  const path = clusterFilePath(folder)
  let text: string
  try {
    text = readFileSync(path, 'utf8')
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined
    throw new CommandError(EXIT.dataFolder, `${path} cannot be read: ${messageOf(error)}.`)
  }
  const content = parse(text)
  if (content === undefined) {
    throw new CommandError(EXIT.dataFolder, `${path} is not a file that synod dev wrote.`, {
      hint: 'Restore it from a backup, or start a new cluster in another folder with --data.',
    })
  }
  // The file contains the secret, and a copy of the folder may have lost the file mode.
  chmodSync(path, 0o600)
  return content
}

/** Writes the file durably, readable only by its owner. */
export function writeClusterFile(folder: string, content: DevClusterFile): Promise<void> {
  return writeFileDurably(clusterFilePath(folder), `${JSON.stringify(content, undefined, 2)}\n`, {
    createsFolder: true,
  })
}

function parse(text: string): DevClusterFile | undefined {
  const { version, clusterSecret, host, archiveTarget, brokers } = jsonFieldsOf(text)
  if (version !== 1 || typeof clusterSecret !== 'string' || !/^[0-9a-f]{64,}$/.test(clusterSecret))
    return undefined
  if (!Array.isArray(brokers) || brokers.length === 0 || !brokers.every(isBroker)) return undefined
  return {
    version,
    clusterSecret,
    ...(typeof host === 'string' && { host }),
    ...(typeof archiveTarget === 'string' && { archiveTarget }),
    brokers,
  }
}

function isBroker(value: unknown): value is DevBroker {
  if (typeof value !== 'object' || value === null) return false
  const { id, publicPort, internalPort } = value as Partial<Record<keyof DevBroker, unknown>>
  return [id, publicPort, internalPort].every(
    (each) => Number.isInteger(each) && Number(each) > 0 && Number(each) < 65_536,
  )
}

export interface FolderLock {
  release(): Promise<void>
}

/** Operating systems limit the path of a Unix socket to about 100 bytes. */
const SOCKET_PATH_BYTES_MAX = 100

/**
 * Allows only one `synod dev` per folder. The lock is a listening socket, which the operating system releases when the
 * process exits. A pid file would be unreliable because pids are reused.
 */
export async function lockFolder(folder: string): Promise<FolderLock> {
  const path = socketPath(await makeFolder(folder))
  if (await answers(path)) {
    throw new CommandError(EXIT.dataFolder, `Another synod dev is using ${folder}.`, {
      hint: 'Use that cluster, stop it, or choose another folder with --data.',
    })
  }
  if (process.platform !== 'win32') rmSync(path, { force: true })
  const server = createServer((socket) => socket.destroy())
  server.listen(path)
  await once(server, 'listening')
  server.unref()
  return {
    async release() {
      server.close()
      await once(server, 'close')
    },
  }
}

/** Returns the path with symbolic links resolved. */
async function makeFolder(folder: string): Promise<string> {
  try {
    await createFolderDurably(folder)
    accessSync(folder, constants.W_OK | constants.X_OK)
    return realpathSync(folder)
  } catch (error) {
    const reason = messageOf(error)
    throw new CommandError(EXIT.dataFolder, `The data folder ${folder} cannot be written (${reason}).`, {
      hint: 'Check its free space and permissions, or choose another folder with --data.',
      cause: error,
    })
  }
}

function socketPath(folder: string): string {
  const name = createHash('sha256').update(folder).digest('hex').slice(0, 16)
  if (process.platform === 'win32') return `\\\\.\\pipe\\synod-dev-${name}`
  const inFolder = join(folder, 'dev.sock')
  return Buffer.byteLength(inFolder) <= SOCKET_PATH_BYTES_MAX
    ? inFolder
    : join(tmpdir(), `synod-dev-${name}.sock`)
}

async function answers(path: string): Promise<boolean> {
  const socket = connect(path)
  try {
    await once(socket, 'connect')
    return true
  } catch {
    // The socket does not exist, or its process has exited.
    return false
  } finally {
    socket.destroy()
  }
}

/** The credentials of an administrator, from the secret in the cluster file. */
export function secretCredentials(clusterSecret: string): ClientCredentials {
  return { ...NO_CREDENTIALS, key: () => clusterSecretToken(Buffer.from(clusterSecret, 'hex')) }
}
