import { join } from 'node:path'
import { eventually } from '../../../test/support/eventually.ts'
import { tlsCall } from '../../../test/support/tls/tls-call.ts'
import { launchTlsCluster } from '../../../test/support/tls/tls-cluster.ts'
import type { Bodies } from '../bodies.ts'
import type { System } from '../system.ts'
import { produceWithWrk } from './synod.ts'

/** Three brokers as in production: TLS on both ports, and a key in every request. Only for the HTTP workloads. */
export async function startSynodWithTls(folder: string, bodies: Bodies): Promise<System> {
  const cluster = await launchTlsCluster({ folder: join(folder, 'synod-tls') })
  const { brokers, authority } = cluster
  const headers: Record<string, string> = {}
  const call = async <Answer>(method: string, path: string, json?: object): Promise<Answer> => {
    const body = json === undefined ? {} : { body: JSON.stringify(json) }
    const answer = await tlsCall(brokers[0]!.url + path, {
      ca: authority.pair.cert,
      method,
      headers,
      ...body,
    })
    if (answer.status >= 300) throw new Error(`${method} ${path} failed: ${answer.text}`)
    return JSON.parse(answer.text) as Answer
  }
  await call('PUT', '/v1/topics/bench', { partitions: 1 })
  const grants = ['produce:bench', 'read:bench']
  const { secret: key } = await call<{ secret: string }>('POST', '/v1/api-keys', { name: 'bench', grants })
  headers['authorization'] = `Bearer ${key}`

  const topicUrl = async (): Promise<string> => {
    const { partitions } = await call<{ partitions: { leader?: string }[] }>('GET', '/v1/topics/bench')
    const leader = brokers.find(({ id }) => id === partitions[0]?.leader)
    if (leader === undefined) throw new Error('The topic has no leader.')
    return `${leader.url}/v1/topics/bench`
  }
  return {
    name: 'Synod, TLS and key',
    pids: brokers.map((broker) => broker.process.pid),
    load: async (work) => produceWithWrk({ topicUrl: await eventually(topicUrl), key }, bodies, work),
    stop: () => cluster.stop(),
  }
}
