import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import type { z } from 'zod'
import { WebSocket } from 'ws'
import { paxosSchema } from '../../../src/api/http/routes/partitions.ts'
import { paxosEventSchema } from '../../../src/api/http/feeds/paxos-feed.ts'
import type { TraceEvent } from '../../../src/consensus/trace/event.ts'
import { SessionClient } from '../../api/http/ws/session-client.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { call, createTopic, produce } from '../api.ts'
import { arrowsOf, assertCausal, assertInOrder } from '../../consensus/trace/support.ts'

const PATH = '/v1/topics/orders/partitions/0/paxos'

function traceOf({ steps }: z.infer<typeof paxosEventSchema>): TraceEvent[] {
  const events = steps.map((step) => ({
    ...step,
    broker: Number(step.broker),
    peer: Number(step.peer),
  })) as TraceEvent[]
  assertCausal(events)
  return events
}

/** The events of the first batch of a stream. */
async function firstEvents(url: string, count: number) {
  const response = await fetch(url)
  assert.equal(response.headers.get('content-type'), 'text/event-stream')
  let text = ''
  for await (const piece of response.body!.pipeThrough(new TextDecoderStream()))
    if ((text += piece).split('\n\n').length > count) break
  assert.doesNotMatch(text, /top secret/)
  return [...text.matchAll(/^data: (.*)\n/gm)].map(([, data]) => paxosEventSchema.parse(JSON.parse(data!)))
}

test('the Paxos feed of a real cluster', async (t) => {
  const cluster = await startDev(t)
  await createTopic(cluster.broker('1').url, 'orders', { partitions: 1 })
  const stateAt = async (url: string) => paxosSchema.parse((await call(url, PATH)).body)
  const allInSync = (url: string) =>
    within(30_000, async () => {
      const state = await stateAt(url)
      assert.deepEqual(
        state.replicas.map(({ inSync, acceptedSlot }) => inSync && acceptedSlot),
        [state.chosen, state.chosen, state.chosen],
      )
      return state
    })
  const first = (await allInSync(cluster.broker('1').url)).leader!
  const { url } = cluster.brokers().find(({ id }) => id !== first)!
  const followers = cluster.brokers().flatMap(({ id }) => (id === first ? [] : id))
  const store = () =>
    within(30_000, async () => assert.equal((await produce(url, 'orders', 'top secret')).status, 201))

  await t.test('starts with the first election, and finds the slot of a receipt', async () => {
    const slot = Number((await produce(url, 'orders', 'top secret')).headers.get('record-slot'))
    await store()
    await allInSync(url)
    const events = await firstEvents(`${url}${PATH}/events?slot=${slot}`, 3)
    assert.deepEqual([events[0]!.type, events[0]!.ballot], ['election', `1.1.${first}`])
    const path = traceOf(events.find((event) => event.type === 'slot' && event.slot === slot)!)
    for (const follower of followers)
      assertInOrder(arrowsOf(path), [`${first}>${follower} accept`, `${follower}>${first} accepted`])
  })

  await t.test('rejects a missing partition and a malformed slot', async () => {
    assert.equal((await call(url, `${PATH}/events?slot=0`)).body['code'], 'invalid-parameter')
    assert.equal(
      (await call(url, `${PATH.replace('/0/', '/1/')}/events`)).body['code'],
      'partition-not-found',
    )
  })

  await t.test('one caller gets its share of the feeds, and gets them back when it leaves', async () => {
    const open = (signal: AbortSignal) => fetch(`${url}${PATH}/events`, { signal })
    const leave = new AbortController()
    const feeds = await Promise.all(Array.from({ length: 80 }, () => open(leave.signal)))
    assert.ok(feeds.filter(({ status }) => status === 200).length <= 75)
    assert.ok(feeds.some(({ status }) => status === 503))
    leave.abort()
    await within(30_000, async () =>
      assert.match(await (await fetch(`${url}/metrics`)).text(), /^synod_pool_used\{.*paxos-feeds.*\} 0$/m),
    )
  })

  await t.test('tells a session how a killed leader was replaced, and how it caught up', async () => {
    const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws`)
    t.after(() => socket.terminate())
    const client = new SessionClient(socket)
    await once(socket, 'open')
    client.send({ type: 'watch', id: 'incomplete', sid: 'p', feed: 'paxos' })
    assert.equal((await client.next('error')).problem.code, 'invalid-field')
    client.send({ type: 'watch', id: 'w', sid: 'p', feed: 'paxos', topic: 'orders', partition: 0 })
    await client.next('events')
    const events = () =>
      client.of('events').flatMap((frame) => frame.events.map((event) => paxosEventSchema.parse(event)))

    cluster.kill(first)
    const { leaderships, ballot, leader } = await within(30_000, async () => {
      const state = await stateAt(url)
      assert.ok(
        state.role === 'leader' && state.leader !== first && state.leaderships[0]?.ballot === state.ballot,
      )
      return state
    })
    assert.deepEqual(
      leaderships.map(({ reason, previous }) => [reason, previous]),
      [
        ['failure', first],
        ['created', undefined],
      ],
    )
    await store()
    const { logEnd, voters } = await stateAt(url)
    assert.deepEqual(voters.toSorted(), ['1', '2', '3'])
    assert.deepEqual(logEnd[0], { firstSlot: 1, lastSlot: 2, ballot: `1.1.${first}`, proposer: first })
    assert.deepEqual([logEnd[1]?.firstSlot, logEnd[1]?.proposer], [3, leader])

    const voter = followers.find((id) => id !== leader)!
    const [there, back] = [`${leader}>${voter}`, `${voter}>${leader}`]
    await within(30_000, () => {
      const election = traceOf(
        events().findLast((event) => event.type === 'election' && event.ballot === ballot)!,
      )
      assertInOrder(arrowsOf(election), [
        `${there} preVote`,
        `${back} preVoteGranted`,
        `${there} prepare`,
        `${back} promise`,
        `${there} acceptSync`,
        `${back} accepted`,
      ])
      assert.equal(election.find(({ kind }) => kind === 'down')?.broker, Number(first))
    })
    await within(30_000, () => {
      const catchUp = traceOf(
        events().findLast((event) => event.type === 'catch-up' && event.replica === first)!,
      )
      assertInOrder(arrowsOf(catchUp), [`${leader}>${first} acceptSync`, `${first}>${leader} accepted`])
    })

    await call(url, '/v1/topics/orders', { method: 'DELETE' })
    await within(30_000, () => assert.equal(client.of('error').at(-1)?.problem.code, 'topic-not-found'))
  })
})
