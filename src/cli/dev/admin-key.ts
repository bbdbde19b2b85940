import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isLoopback } from '../../types/loopback.ts'
import { createKey, listKeys } from '../access/key-api.ts'
import { addressOf } from '../http.ts'
import { retryFor } from '../retry.ts'

/** What a user of the dev cluster needs: nothing, the key in `admin.key`, or a key of their own. */
export type DevAccess = 'open' | 'admin-key' | 'own-key'

const RETRY_SECONDS = 30
const QUIET = { note: () => {} }

export function adminKeyPath(folder: string): string {
  return join(folder, 'admin.key')
}

/** Beyond loopback, this creates a key unless `admin.key` holds a valid one. The process must act as an administrator. */
export function prepareAccess(
  urls: () => readonly string[],
  folder: string,
  host: string,
): Promise<DevAccess> {
  const path = adminKeyPath(folder)
  let turn = 0
  return retryFor(RETRY_SECONDS, QUIET, async () => {
    const url = urls()[turn++ % urls().length] ?? ''
    const keys = await listKeys(url)
    if (existsSync(path)) {
      const text = readFileSync(path, 'utf8')
      if (keys.some(({ id }) => text.includes(`_${id}_`))) return 'admin-key'
    }
    if (isLoopback(host)) return (await isOpen(url)) ? 'open' : 'own-key'
    const { key } = await createKey(url, { name: 'dev', grants: ['admin'] })
    // An existing file would keep its mode.
    rmSync(path, { force: true })
    writeFileSync(path, `${key}\n`, { mode: 0o600 })
    return 'admin-key'
  })
}

async function isOpen(url: string): Promise<boolean> {
  const response = await fetch(addressOf(url, 'v1/whoami'))
  return ((await response.json()) as { isOpen?: boolean }).isOpen === true
}
