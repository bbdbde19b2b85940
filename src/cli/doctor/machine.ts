import { randomUUID } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { access, constants, open, rm, statfs } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { messageOf } from '../../base/errors.ts'
import { bytesText } from '../../base/sizes.ts'
import { isPortFree } from '../dev/ports.ts'
import { ok, problem, warning, type Finding } from './finding.ts'

const NODE_MIN = { major: 20, minor: 19 }
/** Older versions get a warning: Node 20 has had no security fixes since April 2026. */
const SUPPORTED_MAJOR_MIN = 22

/** A broker treats its disk as full when less than this share is free, clamped to these bounds. */
const FULL = { share: 1 / 20, bytesMin: 512 * 1024 ** 2, bytesMax: 10 * 1024 ** 3 }
/** Warn when the free space is below this multiple of the amount at which a broker treats its disk as full. */
const LOW_FACTOR = 2

const SYNC_TRIES = 20
const SYNC_BYTES = 4_096
/** Warn if an fsync takes longer than this, because each acknowledgement waits for one on a majority of disks. */
const SYNC_SLOW_MS = 20

export function checkNode(version: string): Finding {
  const [major = 0, minor = 0] = version.replace(/^v/, '').split('.').map(Number)
  const isOld = major < NODE_MIN.major || (major === NODE_MIN.major && minor < NODE_MIN.minor)
  if (isOld)
    return problem(
      'node',
      `Node ${version} is too old: brokers need ${NODE_MIN.major}.${NODE_MIN.minor} or newer.`,
      'Install the current LTS of Node.',
    )
  if (major < SUPPORTED_MAJOR_MIN)
    return warning(
      'node',
      `Node ${version} works, but no longer gets security fixes.`,
      'Install the current LTS.',
    )
  return ok('node', `Node ${version} is supported.`)
}

/**
 * Checks a broker's data folder, or a `synod dev` folder with several brokers, without changing it. `broker` is the
 * expected owner, if known.
 */
export async function checkFolder(folder: string, broker?: number): Promise<readonly Finding[]> {
  const path = resolve(folder)
  const writable = existing(path)
  if (!statSync(writable).isDirectory())
    return [problem('folder', `${writable} is not a folder.`, 'Set dataFolder to another path.')]
  try {
    await access(writable, constants.W_OK | constants.X_OK)
  } catch {
    return [
      problem('folder', `${writable} cannot be written by this user.`, "Make the broker's user its owner."),
    ]
  }
  if (writable !== path) return [ok('folder', `${path} does not exist yet. The first start creates it.`)]
  const stores = storesIn(path)
  if (stores.length === 0) return [ok('folder', `${path} holds no store yet.`)]
  return stores.map((store) => checkStore(store, store === path ? broker : undefined))
}

/** The path itself, or its nearest existing parent. */
function existing(path: string): string {
  let folder = path
  while (!existsSync(folder) && dirname(folder) !== folder) folder = dirname(folder)
  return folder
}

function storesIn(path: string): readonly string[] {
  const below = readdirSync(path, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && /^broker-\d+$/.test(entry.name))
    .map((entry) => join(path, entry.name))
  return [path, ...below].filter(
    (folder) => existsSync(join(folder, 'store.json')) || existsSync(join(folder, 'journal')),
  )
}

function checkStore(folder: string, broker: number | undefined): Finding {
  const hasIdentity = existsSync(join(folder, 'store.json'))
  const hasJournal = existsSync(join(folder, 'journal'))
  const restore =
    'Move this folder away and start the broker. It rejoins with an empty store (docs/guides/recovery.md#replacing-a-disk).'
  if (!hasJournal) return problem('folder', `${folder} has lost its journal.`, restore)
  const restart = 'Keep the folder: the next start restores the file from the journal.'
  if (!hasIdentity) return warning('folder', `${folder} has lost its store.json.`, restart)
  let owner: unknown
  try {
    owner = (JSON.parse(readFileSync(join(folder, 'store.json'), 'utf8')) as { brokerId?: unknown }).brokerId
  } catch {
    return warning('folder', `${join(folder, 'store.json')} is damaged.`, restart)
  }
  if (broker !== undefined && typeof owner === 'number' && owner !== broker)
    return problem(
      'folder',
      `${folder} holds the store of broker ${owner}, not of broker ${broker}.`,
      'Give each broker its own data folder, and keep its original id.',
    )
  if (existsSync(join(folder, 'outsider.json')))
    return warning(
      'folder',
      `The store in ${folder} lost writes and is fenced.`,
      'Start its broker. It copies the data from the other brokers (docs/guides/recovery.md#replacing-a-disk).',
    )
  return ok('folder', `${folder} holds a store.`)
}

/** Checks the free space and sync latency of the folder's disk. */
export async function checkDisk(folder: string): Promise<readonly Finding[]> {
  const path = existing(resolve(folder))
  if (!statSync(path).isDirectory()) return []
  const { bavail, bsize, blocks } = await statfs(path)
  const space = { freeBytes: bavail * bsize, totalBytes: blocks * bsize }
  return [checkFreeSpace(path, space), await checkSync(path)]
}

export function checkFreeSpace(
  path: string,
  { freeBytes, totalBytes }: { readonly freeBytes: number; readonly totalBytes: number },
): Finding {
  const fullBytes = Math.min(Math.max(totalBytes * FULL.share, FULL.bytesMin), FULL.bytesMax)
  const sentence = `${bytesText(freeBytes)} of ${bytesText(totalBytes)} are free at ${path}`
  if (freeBytes < fullBytes)
    return problem('disk', `Only ${sentence}: writes are refused.`, 'Free space, or move the data folder.')
  if (freeBytes < fullBytes * LOW_FACTOR)
    return warning('disk', `Only ${sentence}.`, 'Free space, or limit the size of topics (retentionBytes).')
  return ok('disk', `${sentence}.`)
}

async function checkSync(path: string): Promise<Finding> {
  let medianMs: number
  try {
    medianMs = await syncMs(path)
  } catch (error) {
    const reason = messageOf(error)
    return problem(
      'disk',
      `Writing and syncing at ${path} failed: ${reason}.`,
      'Check the disk and its mount.',
    )
  }
  const sentence = `Syncing ${SYNC_BYTES} bytes at ${path} takes ${medianMs.toFixed(2)} ms (median)`
  if (medianMs <= SYNC_SLOW_MS) return ok('disk', `${sentence}.`)
  return warning('disk', `${sentence}. Every write waits for a sync.`, 'Use a faster or less busy disk.')
}

async function syncMs(path: string): Promise<number> {
  const file = join(path, `.synod-doctor-${randomUUID()}`)
  const handle = await open(file, 'wx')
  const tookMs: number[] = []
  try {
    const bytes = Buffer.alloc(SYNC_BYTES, 1)
    for (let turn = 0; turn < SYNC_TRIES; turn++) {
      const startMs = performance.now()
      await handle.write(bytes)
      await handle.datasync()
      tookMs.push(performance.now() - startMs)
    }
  } finally {
    await handle.close()
    await rm(file, { force: true })
  }
  return tookMs.toSorted((a, b) => a - b)[SYNC_TRIES / 2] ?? 0
}

export interface PortToCheck {
  readonly name: string
  readonly host: string
  readonly port: number
}

/** Checks that a broker could listen on the port. `broker` is the id that responds on the public port, if any. */
export async function checkPort(
  { name, host, port }: PortToCheck,
  broker: string | undefined,
): Promise<Finding> {
  if (port === 0) return ok('ports', `${name} is any free port.`)
  const address = `${host}:${port}`
  try {
    if (await isPortFree(port, host)) return ok('ports', `${name} ${address} is free.`)
  } catch (error) {
    const reason = messageOf(error)
    return problem(
      'ports',
      `Cannot listen on ${name} ${address}: ${reason}.`,
      'Use an address of this machine.',
    )
  }
  if (broker !== undefined)
    return ok('ports', `${name} ${address} is in use, and broker ${broker} runs here.`)
  return problem(
    'ports',
    `${name} ${address} is taken or needs privileges.`,
    'Stop the process that listens there, or use another port. If it is this broker, it does not respond and may be paused.',
  )
}
