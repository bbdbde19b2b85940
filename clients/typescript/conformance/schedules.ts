import assert from 'node:assert/strict'
import { WebSocket } from 'ws'
import { createSynodClient } from '../src/client.ts'

const FAR = new Date(Date.UTC(new Date().getUTCFullYear() + 2, 0, 31, 9))
/** More than a page. */
const FAR_COUNT = 101

export async function schedules(urls: readonly string[]): Promise<void> {
  const client = createSynodClient(urls, { WebSocket })
  await client.createTopic('later', { partitions: 1 })
  const later = client.schedules('later')
  const records = client.subscribe('later')
  const next = async () => (await records.next()).value!

  const soon = await client.produceLater('later', { key: 'ada', text: 'soon' }, { delayMs: 200.5 })
  const { key, text, timestamp } = await next()
  assert.deepEqual([key, text, timestamp >= soon.at], ['ada', 'soon', true])
  assert.equal(await later.cancel(soon.schedule), false)

  const putYearly = () =>
    later.put(
      'a:yearly@b',
      { value: 7 },
      { cron: '0 9 1 1 *', timeZone: 'Asia/Tokyo' },
      { idempotencyKey: 'once' },
    )
  assert.deepEqual([(await putYearly()).duplicate, (await putYearly()).duplicate], [false, true])
  const yearly = await later.get('a:yearly@b')
  assert.deepEqual([yearly?.cron, yearly?.timeZone, yearly?.value], ['0 9 1 1 *', 'Asia/Tokyo', 7])
  assert.match(yearly!.at, /-01-01T00:00:00/)

  const far = await Promise.all(
    Array.from({ length: FAR_COUNT }, () => client.produceLater('later', { text: 'far' }, { at: FAR })),
  )
  assert.equal(far[0]?.at, FAR.toISOString())
  const names: string[] = []
  for await (const { name } of later.list()) names.push(name)
  assert.deepEqual([names[0], new Set(names).size], ['a:yearly@b', FAR_COUNT + 1])

  await later.run('a:yearly@b')
  assert.equal((await next()).value, 7)
  assert.equal(await later.cancel('a:yearly@b'), true)
  assert.equal(await later.get('a:yearly@b'), undefined)
  await assert.rejects(later.cancel('unknown'), { code: 'schedule-not-found' })
  await assert.rejects(later.cancel('..'), TypeError)
  await records.return()
}

export async function lostResponse(stubUrl: string): Promise<void> {
  const stub = createSynodClient(stubUrl, { onWarning: () => {} })
  assert.equal((await stub.produceLater('lossy', { text: 'a' }, { delayMs: 1 })).duplicate, true)
  assert.equal(await stub.schedules('lossy').cancel('a'), true)
  await assert.rejects(stub.schedules('lossy').run('a'), /NoResponse/)
}
