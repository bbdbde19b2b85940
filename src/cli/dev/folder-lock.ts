import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { accessSync, constants, mkdirSync, realpathSync, rmSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CommandError, EXIT, messageOf } from '../process/errors.ts'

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
  const path = socketPath(makeFolder(folder))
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
function makeFolder(folder: string): string {
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 })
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
