import { randomInt } from 'node:crypto'
import { reservePort } from '../../src/cli/dev/ports.ts'
import { launchBroker, type ServedBroker } from './served-broker.ts'

/** Room for the ports of this many processes. */
const PROCESSES_MAX = 16
/** A machine needs consecutive ports, so they lie below the range in which `freePorts` scatters its own. */
const FIRST_PORT = { min: 10_100, max: 14_700 }

/** The first of the consecutive ports of each listener. */
export interface MachinePorts {
  readonly public: number
  readonly internal: number
  readonly management: number
}

/** Free ports for some machines on loopback. */
export async function machinePorts(machineCount: number): Promise<MachinePorts[]> {
  const step = PROCESSES_MAX + 1
  for (;;) {
    const first = randomInt(FIRST_PORT.min, FIRST_PORT.max)
    const end = first + 3 * step * machineCount
    let next = first
    while (next < end && (await reservePort(next, '127.0.0.1'))) next++
    if (next < end) continue
    return Array.from({ length: machineCount }, (_, machine) => {
      const port = first + 3 * step * machine
      return { public: port, internal: port + step, management: port + 2 * step }
    })
  }
}

export function portFlags(ports: MachinePorts): string[] {
  return Object.entries(ports).flatMap(([name, port]) => [`--${name}-port`, String(port)])
}

/** Starts `synod serve --processes`. The caller must stop it. */
export function launchMachine(
  folder: string,
  ports: MachinePorts,
  processes: number | 'auto',
  args: readonly string[] = [],
): Promise<ServedBroker> {
  return launchBroker(folder, ['--processes', String(processes), ...portFlags(ports), ...args])
}

/** The current pid of each broker, as the supervisor has logged it. */
export function processIds(machine: ServedBroker): Map<number, number> {
  const lines = machine
    .stderr()
    .matchAll(/"broker":(\d+),"pid":(\d+),"message":"The process of this broker runs/g)
  return new Map([...lines].map(([, broker, pid]) => [Number(broker), Number(pid)]))
}
