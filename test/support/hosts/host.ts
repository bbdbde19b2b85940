import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { addressOfHost, administer, BRIDGE } from './namespaces.ts'

/** A network namespace on the bridge, with one address. It lasts as long as the private namespaces. */
export class Host {
  readonly address: string
  readonly #namespace: string
  #filterCount = 0

  /** `id` is from 1 to 99, and can be used once. */
  static async create(id: number): Promise<Host> {
    // A namespace lives while a process is in it, and this one must outlive its broker.
    const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec sleep infinity'], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    await once(holder.stdout, 'data')
    holder.stdout.destroy()
    holder.unref()
    return new Host(id, holder.pid!)
  }

  private constructor(id: number, holderPid: number) {
    this.address = addressOfHost(id)
    this.#namespace = `/proc/${holderPid}/ns/net`
    administer(
      ['ip', '-batch', '-'],
      [
        `link add host${id} type veth peer name eth0 netns ${holderPid}`,
        `link set host${id} master ${BRIDGE} up`,
      ],
    )
    administer(this.command('ip', '-batch', '-'), [
      'link set lo up',
      `address add ${this.address}/24 dev eth0`,
      'link set eth0 up',
    ])
  }

  /** The command line that runs a program on this host. The program keeps the process id, so signals reach it. */
  command(...words: readonly string[]): [program: string, ...args: string[]] {
    return ['nsenter', `--net=${this.#namespace}`, ...words]
  }

  /** Drops the packets that arrive from an address, and returns a function that ends the fault. Faults add up. */
  dropFrom(address: string): () => void {
    return this.#drop({ input: `ip saddr ${address}` })
  }

  /** Drops the packets from an address that exceed a rate, and returns a function that ends the fault. */
  throttleFrom(address: string, bytesPerSecond: number): () => void {
    return this.#drop({ input: `ip saddr ${address} limit rate over ${bytesPerSecond} bytes/second` })
  }

  /** Drops the packets from and to these addresses, and returns a function that ends the fault. */
  cutFrom(addresses: readonly string[]): () => void {
    const set = `{ ${addresses.join(', ')} }`
    return this.#drop({ input: `ip saddr ${set}`, output: `ip daddr ${set}` })
  }

  /** Drops all packets, so that no peer or client even gets a reset. Returns a function that ends the fault. */
  vanish(): () => void {
    return this.#drop({ input: 'iifname eth0', output: 'oifname eth0' })
  }

  /** `matches` has an nftables expression for each hook. */
  #drop(matches: { readonly input: string; readonly output?: string }): () => void {
    const table = `inet fault${++this.#filterCount}`
    const nft = (lines: readonly string[]): void => void administer(this.command('nft', '-f', '-'), lines)
    nft([
      `add table ${table}`,
      ...Object.entries(matches).flatMap(([hook, match]) => [
        `add chain ${table} ${hook} { type filter hook ${hook} priority 0; }`,
        `add rule ${table} ${hook} ${match} drop`,
      ]),
    ])
    return () => nft([`delete table ${table}`])
  }
}
