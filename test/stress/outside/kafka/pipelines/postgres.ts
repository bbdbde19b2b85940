import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { freePorts } from '../../../../../src/cli/dev/ports.ts'
import { installedProgram } from '../../prepare.ts'
import type { Program } from '../program.ts'
import type { Scene } from '../scene.ts'

/** The id of the user and the group without rights on Linux. */
const UNPRIVILEGED = '65534'

export interface Postgres {
  readonly port: number
  /** Starts a session in the database `shop`, and sends it these statements. More can be written to it. */
  psql(sql: string): Program
}

/** Runs PostgreSQL with logical replication in the scene's folder. Its user `debezium` needs no password. */
export async function withPostgres<T>(scene: Scene, use: (postgres: Postgres) => Promise<T>): Promise<T> {
  const bin = dirname(realpathSync(installedProgram('initdb')))
  const data = join(scene.folder, 'postgres')
  mkdirSync(data)
  // PostgreSQL refuses to run as root.
  const isRoot = process.getuid?.() === 0
  if (isRoot) {
    chmodSync(scene.folder, 0o711)
    execFileSync('chown', [UNPRIVILEGED, data])
  }
  const asOwner = isRoot
    ? ['setpriv', `--reuid=${UNPRIVILEGED}`, `--regid=${UNPRIVILEGED}`, '--clear-groups']
    : []
  const command = (name: string, ...args: string[]) => ({
    name,
    words: [...asOwner, join(bin, name), ...args],
  })
  await scene
    .start(
      command(
        'initdb',
        '-D',
        data,
        '--username=debezium',
        '--auth=trust',
        '--no-sync',
        '--no-locale',
        '-E',
        'UTF8',
      ),
    )
    .finish()
  const port = (await freePorts(1, '127.0.0.1', new Set()))[0]!
  const address = ['-h', '127.0.0.1', '-p', String(port)]
  const server = scene.serve(
    command('postgres', '-D', data, ...address, '-k', data, '--wal_level=logical', '--fsync=off'),
  )
  const login = [...address, '-U', 'debezium']
  try {
    await scene.until(() => scene.start(command('createdb', ...login, 'shop')).finish())
    const psql = (sql: string): Program => {
      const session = scene.start(command('psql', ...login, '-qX', '--set=ON_ERROR_STOP=1', 'shop'))
      session.write(sql)
      return session
    }
    return await use({ port, psql })
  } finally {
    // After SIGKILL, its shared memory would stay allocated.
    await server.kill('SIGQUIT')
  }
}
