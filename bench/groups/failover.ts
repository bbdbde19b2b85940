import { setTimeout as sleep } from 'node:timers/promises'
import type { DevCluster } from '../../test/support/dev-cluster.ts'
import { eventually } from '../../test/support/eventually.ts'
import { call } from '../../test/system/api.ts'
import { quantile } from '../support/http-load.ts'
import { fillTopic, put } from './workers.ts'

const GROUP = '/v1/topics/jobs/groups/mailer'

/** Kills the coordinator while a worker at another broker is busy, and times the first record that is leased after that. */
export async function failover(cluster: DevCluster, { times }: { times: number }): Promise<void> {
  const first = cluster.brokers()[0]!.url
  await fillTopic(first, '/v1/topics/jobs', 1_000 * times, 100)
  await put(first, GROUP, { mode: 'queue' })
  const seen: string[] = []
  let done = ''
  const work = async (url: string) => {
    for (;;) {
      const { status, body } = await call(url, `${GROUP}/fetch?limit=10&done=${done}`, { method: 'POST' })
      if (status >= 500) continue
      const { delivery, records } = body as {
        delivery?: string
        records: { partition: number; offset: number }[]
      }
      if (delivery === undefined) throw new Error(JSON.stringify(body))
      done = delivery
      return seen.push(...records.map(({ partition, offset }) => `${partition}@${offset}`))
    }
  }
  const gaps: number[] = []
  while (gaps.length < times) {
    const coordinator = cluster.broker(String((await call(first, GROUP)).body['coordinator']))
    const { url } = cluster.brokers().find(({ id }) => id !== coordinator.id)!
    for (let count = 0; count < 20; count++) await work(url)
    const killedMs = performance.now()
    cluster.kill(coordinator.id)
    await work(url)
    gaps.push(Math.round(performance.now() - killedMs))
    await eventually(
      async () => {
        if ((await call(coordinator.url, '/readyz')).status !== 200)
          throw new Error('The broker is not back.')
      },
      { timeoutMs: 60_000 },
    )
    await sleep(2_000)
  }
  gaps.sort((a, b) => a - b)
  console.log(
    `first record after ${times} kills: p50 ${quantile(gaps, 0.5)} ms, p99 ${quantile(gaps, 0.99)} ms`,
  )
  console.log(`${seen.length - new Set(seen).size} of ${seen.length} records were delivered twice`)
}
