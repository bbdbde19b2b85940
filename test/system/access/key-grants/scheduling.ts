import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { within } from '../../../support/eventually.ts'
import type { Shop } from './shop.ts'

export async function testScheduling(t: TestContext, shop: Shop): Promise<void> {
  await t.test(
    'a token for one key schedules, runs and cancels only that key, and only a reader gets records back',
    async () => {
      await shop.createTopic('reminders')
      const [ada, writer] = [
        await shop.token(['produce:reminders/ada']),
        await shop.token(['produce:reminders']),
      ]
      const ask = (credential: string, request: string, body?: object) =>
        shop.as(credential, request.replace('…', '/v1/topics/reminders'), { body })
      const status = async (...asked: Parameters<typeof ask>) => (await ask(...asked)).status
      const secret = { delay: '1h', key: 'bob', text: 'secret' }
      await within(20_000, async () => assert.ok((await status(writer, 'PUT …/schedules/bob', secret)) < 300))
      assert.equal(await status(ada, 'POST …/records?delay=1h&key=bob', {}), 403)
      assert.equal(await status(ada, 'PUT …/schedules/bob', { ...secret, key: 'ada' }), 403)
      for (const request of ['GET …/schedules', 'GET …/schedules/bob'])
        assert.equal(await status(ada, request), 403)
      for (const request of ['DELETE …/schedules/bob', 'POST …/schedules/bob/run'])
        assert.equal(await status(ada, request), 404)
      assert.equal(await status(ada, 'PATCH …/schedules/bob', { delay: '9d' }), 404)
      const { body } = await within(20_000, async () => {
        const answer = await ask(ada, 'POST …/records?delay=1h&key=ada', {})
        assert.equal(answer.status, 202)
        return answer
      })
      const cancel = async () =>
        (await ask(ada, `DELETE …/schedules/${String(body['schedule'])}`)).body['outcome']
      assert.deepEqual([await cancel(), await cancel()], ['cancelled', 'cancelled'])
      assert.deepEqual(Object.keys((await ask(writer, 'GET …/schedules/bob')).body), ['name', 'at', 'owner'])
      assert.equal(await status(writer, 'GET …/schedules?encoded=true'), 403)
      assert.equal((await ask(shop.backend.key, 'GET …/schedules/bob')).body['text'], 'secret')
      assert.equal(await status(writer, 'DELETE …/schedules/bob'), 200)
      for (const request of ['DELETE …/schedules/bob', 'POST …/schedules/bob/run'])
        assert.equal((await ask(ada, request)).body['detail'], "The topic has no schedule 'bob'.")
    },
  )
}
