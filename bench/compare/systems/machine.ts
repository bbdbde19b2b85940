import { join } from 'node:path'
import { launchMachine, machinePorts, processIds } from '../../../test/support/machine.ts'
import { busiestLeader, call, json } from '../../../test/system/api.ts'
import type { Bodies } from '../bodies.ts'
import type { System } from '../system.ts'
import { produceWithLibrary, produceWithWrk, type Synod } from './synod.ts'

const PARTITIONS = 24

/**
 * One machine with `synod serve --processes`, loaded through its shared port. Partitions have one replica, so that each record
 * is stored once, as on each of three machines. Only for the HTTP workloads.
 */
export async function startMachine(folder: string, bodies: Bodies, processes: number): Promise<Synod> {
  const [ports] = await machinePorts(1)
  const memory = ['--memory', `${processes}GiB`]
  const machine = await launchMachine(join(folder, `machine-${processes}`), ports!, processes, memory)
  const pids = [machine.pid, ...processIds(machine).values()]
  const name = `Synod, ${processes} process${processes === 1 ? '' : 'es'}`
  const on = async (partitions: number): Promise<System> => {
    const topic = `bench-${partitions}`
    await call(machine.url, `/v1/topics/${topic}`, json('PUT', { partitions, replicationFactor: 1 }))
    await busiestLeader(machine.url, topic)
    return {
      name: `${name}, ${partitions} partitions`,
      pids,
      load: (work) => produceWithWrk({ topicUrl: `${machine.url}/v1/topics/${topic}` }, bodies, work),
      library: (work) => produceWithLibrary([machine.url], topic, work),
      stop: () => Promise.resolve(),
    }
  }
  return {
    ...(await on(PARTITIONS)),
    name,
    urls: [machine.url],
    on,
    stop: async () => void (await machine.stop()),
  }
}
