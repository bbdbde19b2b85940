// Runs a program in private network, mount and process namespaces. Its links, filters, mounts and processes end with it.
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { dirname } from 'node:path'
import { invariant } from '../../../src/base/invariant.ts'
import { installedProgram } from '../../stress/outside/prepare.ts'

const INSIDE = 'IN_PRIVATE_NAMESPACES'
const UNSHARE_FLAGS = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc']
/** The start of a command that runs in new namespaces. With the parent-death signal, they end even if this process is killed. */
export const PRIVATELY = ['setpriv', '--pdeathsig', 'KILL', 'unshare', ...UNSHARE_FLAGS] as const

/** The bridge that connects the program with all hosts. */
export const BRIDGE = 'hub'

/** The IPv4 address of the host with this id, from 1 to 99. */
export function addressOfHost(id: number): string {
  return `10.77.0.${id}`
}

/** The address from which the program itself reaches the hosts. */
export const CLIENT_ADDRESS = addressOfHost(100)

/** Whether this process is root on Linux, and no container forbids namespaces. */
export function canCreateNamespaces(): boolean {
  return process.getuid?.() === 0 && spawnSync('unshare', [...UNSHARE_FLAGS, 'true']).status === 0
}

function isInside(): boolean {
  return process.env[INSIDE] !== undefined && process.pid === 1
}

/**
 * Starts this program again inside the namespaces, and returns only there. The outer process exits with the code of the inner one.
 * The inner one cannot reach a registry, so `programs` are installed first, and the caller installs anything else before this call.
 */
export async function enterPrivateNamespaces(programs: readonly string[] = []): Promise<void> {
  if (isInside()) {
    // The kernel gives the first process of a namespace no default action for signals.
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))
    administer(['mount', '-t', 'tmpfs', 'tmpfs', '/dev/shm'])
    administer(
      ['ip', '-batch', '-'],
      [
        'link set lo up',
        // Without its own MAC address, a bridge changes it when a host is added.
        `link add ${BRIDGE} address 02:00:00:00:00:64 type bridge`,
        `address add ${CLIENT_ADDRESS}/24 dev ${BRIDGE}`,
        `link set ${BRIDGE} up`,
      ],
    )
    return
  }
  if (!canCreateNamespaces()) {
    console.error('This program creates namespaces, so it needs root on Linux. Run it with sudo.')
    process.exit(2)
  }
  const folders = ['ip', 'nft', ...programs].map((name) => dirname(installedProgram(name)))
  const env = { ...process.env, PATH: [process.env['PATH'], ...new Set(folders)].join(':'), [INSIDE]: '1' }
  const program = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  const [setpriv, ...args] = [...PRIVATELY, ...program]
  const [code] = (await once(spawn(setpriv, args, { stdio: 'inherit', env }), 'exit')) as [number | null]
  process.exit(code ?? 1)
}

/**
 * Runs a command that changes links, filters or mounts, with `lines` as its input, and returns its output.
 * Throws if the command fails, or if this process is outside the private namespaces.
 */
export function administer([program, ...args]: readonly string[], lines: readonly string[] = []): string {
  invariant(isInside(), `${program} would change the machine. Call enterPrivateNamespaces first.`)
  const input = lines.map((line) => `${line}\n`).join('')
  return execFileSync(program!, args, { input, encoding: 'utf8', stdio: 'pipe' }).trim()
}
