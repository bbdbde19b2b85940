import assert from 'node:assert/strict'
import { once } from 'node:events'
import { WebSocket } from 'ws'

import { QUEUE, startGroupBroker } from './group-broker.ts'
import { test } from '../../../support/runner/tiers.ts'

const origin = 'https://evil.example'

test('anyOriginTopics lets a foreign page read a topic, but not use its groups @long', async (t) => {
  const { url, api, scene } = await startGroupBroker(t, { anyOriginTopics: 't1' })
  const { topic, group } = await scene([1], QUEUE)
  const subscribe = async (query: string) => {
    const socket = new WebSocket(`${url}${topic}/subscribe?${query}`, { origin })
    await once(socket, 'open')
    socket.terminate()
  }
  await subscribe('from=earliest')
  for (const query of ['group=g', 'mode=queue&%67roup=new']) await assert.rejects(subscribe(query), /403/)
  await api.post(`${group}/next`).set('Origin', origin).expect(403)
})
