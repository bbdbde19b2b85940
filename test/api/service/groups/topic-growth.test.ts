import assert from 'node:assert/strict'
import { SynodError } from '../../../../src/base/errors.ts'
import { PLAIN_SPEC } from '../../../services/groups/service/scene.ts'
import { upTo } from '../../../support/lists.ts'
import { test } from '../../../support/runner/tiers.ts'
import { openGateway, problem } from '../../http/support/open-gateway.ts'
import { openPorts } from '../../http/support/test-ports.ts'

test('a topic grows only if its groups have room, also while another one grows @long', async (t) => {
  const { api, ports } = await openGateway(t, {}, await openPorts(t, 1, { groupShards: '1' }))
  const [wide, other] = [await ports.topics.add('wide'), await ports.topics.add('other')]
  await Promise.all(upTo(210).map((at) => ports.groups.create({ topic: wide, name: `g${at}` }, PLAIN_SPEC)))
  await Promise.all(upTo(5).map((at) => ports.groups.create({ topic: other, name: `g${at}` }, PLAIN_SPEC)))
  const grow = (name: string, partitions: number) => api.patch(`/v1/topics/${name}`).send({ partitions })
  await grow('wide', 953).expect(problem('too-many-groups'))
  assert.equal(ports.topics.known('wide')!.partitions.length, 1)

  const failed = ports.groups.withRoom(wide, 952, { group: 'test', caller: '', isAdmin: true }, async () => {
    await grow('other', 21).expect(problem('too-many-groups'))
    throw new SynodError('not-enough-brokers', 'The controller has refused the change.')
  })
  await assert.rejects(failed, { code: 'not-enough-brokers' })
  await grow('other', 21).expect(200)
})
