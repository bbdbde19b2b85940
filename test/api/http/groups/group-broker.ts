import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'

import { eventually } from '../../../support/eventually.ts'
import { startLocalBroker, type BrokerFlags } from '../../../support/local-broker.ts'
import { checkedApi } from '../support/open-gateway.ts'

/** A real broker in this process. Subtests share it, each with its own topic. */
export async function startGroupBroker(t: TestContext, more: BrokerFlags = {}) {
  const broker = await startLocalBroker(t, { groupShards: '3', ...more })
  const url = broker.publicUrl
  const api = checkedApi(url)
  let topicCount = 0

  /** A new topic with `counts[p]` records in partition p, and the group 'g' if `spec` is given. */
  async function scene(counts: readonly number[], spec?: object) {
    const name = `t${++topicCount}`
    const topic = `/v1/topics/${name}`
    const group = `${topic}/groups/g`
    const produce = (...records: object[]) => api.post(`${topic}/batches`).send({ records }).expect(201)
    await api.put(topic).send({ partitions: counts.length }).expect(201)
    for (const [partition, length] of counts.entries())
      if (length > 0)
        await produce(...Array.from({ length }, (_, offset) => ({ partition, text: `job ${offset}` })))
    if (spec !== undefined) await api.put(group).send(spec).expect(201)
    const fetch = async (query = 'wait=10s') => {
      const { body } = await api.post(`${group}/fetch?${query}`).expect(200)
      return { ...body, ids: idsOf(body.records) }
    }
    const settle = (body: object) => api.post(`${group}/settle`).send(body)
    const caughtUp = () => eventually(async () => assert.equal((await api.get(group)).body.lag, 0))
    return { name, topic, group, produce, fetch, settle, caughtUp }
  }
  return { broker, url, api, scene }
}

export function idsOf(records: readonly { partition: number; offset: number }[]): string[] {
  return records.map(({ partition, offset }) => `${partition}@${offset}`)
}

export const QUEUE = { mode: 'queue', config: { retryMs: 0 } }
export const PARKING_QUEUE = { mode: 'queue', config: { maxAttempts: 1 } }
