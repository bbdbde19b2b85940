import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isWellFormedKey } from '../../services/access/keys.ts'
import { clusterSecretToken } from '../../services/access/tokens.ts'
import { isLoopback } from '../../base/loopback.ts'
import { useCredential } from '../client/credentials.ts'
import { createKey, whoAmI } from '../access/key-api.ts'
import { isUnauthenticated } from '../client/errors.ts'
import { retryFor } from '../client/patience.ts'

/** What a user of the dev cluster needs: nothing, the key in `admin.key`, or a key of their own. */
export type DevAccess = 'open' | 'admin-key' | 'own-key'

export interface DevCluster {
  readonly urls: () => readonly string[]
  readonly folder: string
  readonly host: string
  /** In hex. */
  readonly clusterSecret: string
}

const RETRY_SECONDS = 30
const QUIET = { note: () => {} }

export function adminKeyPath(folder: string): string {
  return join(folder, 'admin.key')
}

/**
 * Beyond loopback, this creates a key unless `admin.key` holds a valid one. Afterwards the process sends that key, or
 * nothing. It does not keep using the cluster secret, because the audit log records each use.
 */
export function prepareAccess({ urls, folder, host, clusterSecret }: DevCluster): Promise<DevAccess> {
  const path = adminKeyPath(folder)
  let turn = 0
  return retryFor(RETRY_SECONDS, QUIET, async () => {
    const url = urls()[turn++ % urls().length] ?? ''
    if (existsSync(path) && (await adopt(url, readFileSync(path, 'utf8').trim()))) return 'admin-key'
    useCredential(() => undefined)
    if (isLoopback(host)) return (await whoAmI(url)).isOpen ? 'open' : 'own-key'
    useCredential(() => clusterSecretToken(Buffer.from(clusterSecret, 'hex')))
    const { key } = await createKey(url, { name: 'dev', grants: ['admin'] })
    // An existing file would keep its mode.
    rmSync(path, { force: true })
    writeFileSync(path, `${key}\n`, { mode: 0o600 })
    useCredential(() => key)
    return 'admin-key'
  })
}

/** Uses the key from now on, and returns whether the cluster accepts it. */
async function adopt(url: string, key: string): Promise<boolean> {
  if (!isWellFormedKey(key)) return false
  useCredential(() => key)
  try {
    await whoAmI(url)
    return true
  } catch (error) {
    if (isUnauthenticated(error)) return false
    throw error
  }
}
