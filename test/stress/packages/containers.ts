import { cpSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { TestContext } from 'node:test'
import { NODE_VERSION } from '../../../packaging/node-runtime.ts'
import { runProgram } from '../../../packaging/programs.ts'
import { installedProgram } from '../outside/prepare.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { printed, start, type Started } from './processes.ts'
import { nodeProgram, npmTarball, requireRoot } from './tools.ts'

export interface Mount {
  readonly source: string
  readonly target: string
  readonly isReadOnly: boolean
}

interface Image {
  readonly root: string
  readonly mounts: readonly Mount[]
}

export interface Container {
  /** One of the network's hosts. */
  readonly host: string
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly mounts: readonly Mount[]
}

/** The user of the Dockerfile. */
export const USER_ID = 10_001

/** Replaces the built image: the npm package and the image's Node, on this machine's system files. */
function standInImage(t: TestContext): Image {
  const root = join(tempDir(t), 'root')
  mkdirSync(join(root, 'opt/bin'), { recursive: true })
  runProgram('tar', ['-xzf', npmTarball(), '-C', join(root, 'opt')])
  symlinkSync('/opt/package/dist/synod/main.js', join(root, 'opt/bin/synod'))
  cpSync(nodeProgram(NODE_VERSION), join(root, 'opt/bin/node'))
  const system = ['/usr', '/bin', '/lib', '/lib64'].filter((path) =>
    statSync(path, { throwIfNoEntry: false }),
  )
  const mounts = system.map((path) => ({ source: path, target: path, isReadOnly: true }))
  return { root, mounts }
}

/**
 * Runs containers without an engine. Each host is a network namespace on a private bridge, and each container is process
 * 1 of its own namespace, without privileges and with a read-only root.
 */
export class Containers {
  readonly #t: TestContext
  readonly #image: Image
  readonly #hostsFile: string
  /** The pid of the process that keeps each host's namespace alive. */
  readonly #holders = new Map<string, number>()

  private constructor(t: TestContext) {
    this.#t = t
    this.#image = standInImage(t)
    this.#hostsFile = join(tempDir(t), 'hosts')
  }

  /** `hosts` maps each host to the DNS names that resolve to it. */
  static async open(t: TestContext, hosts: ReadonlyMap<string, readonly string[]>): Promise<Containers> {
    requireRoot()
    const ip = installedProgram('ip')
    const containers = new Containers(t)
    const hold = async (): Promise<number> => {
      const holder = start(t, ['unshare', '--net', 'sh', '-c', 'echo ready; exec cat'])
      await printed(holder, /ready/)
      return holder.pid
    }
    const configure = (pid: number, ...commands: string[]): void => {
      for (const each of commands) runProgram('nsenter', ['--net', `--target=${pid}`, ip, ...each.split(' ')])
    }
    const bridge = await hold()
    configure(bridge, 'link add name br0 up type bridge')
    const lines = ['127.0.0.1 localhost']
    for (const [host, names] of hosts) {
      const pid = await hold()
      const address = `10.0.0.${lines.length}`
      configure(
        bridge,
        `link add name veth${lines.length} up master br0 type veth peer name eth0 netns ${pid}`,
      )
      configure(pid, 'link set lo up', `address add ${address}/24 dev eth0`, 'link set eth0 up')
      containers.#holders.set(host, pid)
      lines.push([address, ...names].join(' '))
    }
    writeFileSync(containers.#hostsFile, `${lines.join('\n')}\n`)
    return containers
  }

  addressOf(host: string): string {
    return `10.0.0.${[...this.#holders.keys()].indexOf(host) + 1}`
  }

  /** The start of a command that runs in the network of a host. */
  entering(host: string): string[] {
    return ['nsenter', '--net', `--target=${this.#holders.get(host)}`]
  }

  /** Starts a program of this machine in the network of a host. */
  startOutside(host: string, command: readonly string[]): Started {
    return start(this.#t, [...this.entering(host), ...command])
  }

  start({ host, command, env, mounts }: Container): Started {
    const { root } = this.#image
    const hosts = { source: this.#hostsFile, target: '/etc/hosts', isReadOnly: true }
    const devices = { source: '/dev', target: '/dev', isReadOnly: false }
    const mounting = [...this.#image.mounts, hosts, devices, ...mounts].map(
      ({ source, target, isReadOnly }) => {
        const point = join(root, target)
        const isFolder = statSync(source).isDirectory()
        mkdirSync(isFolder ? point : dirname(point), { recursive: true })
        if (!isFolder) writeFileSync(point, '')
        return `mount --bind ${isReadOnly ? '--read-only' : ''} '${source}' '${point}'`
      },
    )
    mkdirSync(join(root, 'proc'), { recursive: true })
    const script = [
      `mount --bind --read-only '${root}' '${root}'`,
      ...mounting,
      `mount -t proc proc '${root}/proc'`,
      `exec chroot --userspec=${USER_ID}:${USER_ID} '${root}' /usr/bin/env -i "$@"`,
    ]
    const variables = Object.entries({ PATH: '/opt/bin:/usr/bin:/bin', ...env }).map(
      ([name, value]) => `${name}=${value}`,
    )
    const namespaces = [...this.entering(host), 'unshare', '--mount', '--pid', '--fork']
    return start(this.#t, [...namespaces, 'sh', '-ec', script.join('\n'), 'sh', ...variables, ...command])
  }
}

/** The pid of a container's process 1, as this machine sees it. */
export function mainPidOf(container: Started): number {
  return Number(readFileSync(`/proc/${container.pid}/task/${container.pid}/children`, 'utf8'))
}
