import assert from 'node:assert/strict'
import { test } from 'node:test'
import { GROUP_LIMITS } from '../../../src/services/groups/port/settings.ts'
import { QUEUE, startGroupBroker } from '../../api/http/groups/group-broker.ts'
import { call } from '../api.ts'

test('a flood of group names stops at the limit of its topic, and disturbs no other group', async (t) => {
  const { url, scene } = await startGroupBroker(t)
  const flooded = await scene([1], QUEUE)
  const names = Array.from({ length: GROUP_LIMITS.groupsPerTopic + 200 }, (_, index) => `name-${index}`)
  let groupCount = 1
  const flood = async (): Promise<void> => {
    while (names.length > 0) {
      const { status, body } = await call(url, `${flooded.topic}/groups/${names.pop()}/next?wait=0`, {
        method: 'POST',
      })
      if (status === 200) groupCount++
      else assert.equal(body['code'], 'too-many-groups')
    }
  }
  await Promise.all(Array.from({ length: 50 }, flood))
  assert.equal(groupCount, GROUP_LIMITS.groupsPerTopic)
  assert.deepEqual((await flooded.fetch()).ids, ['0@0'])
  assert.deepEqual((await (await scene([1])).fetch()).ids, ['0@0'])
})
