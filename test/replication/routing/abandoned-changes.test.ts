// A change waits at a broker that is briefly cut off, and its client gives it up (docs/internals/late-requests.md).
import assert from 'node:assert/strict'
import { SynodError } from '../../../src/base/errors.ts'
import { brokerId } from '../../../src/base/ids.ts'
import type { Holder } from '../../../src/base/pools/holder.ts'
import { groupScene } from '../../services/groups/service/scene.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import { test } from '../../support/runner/tiers.ts'

type Scene = Awaited<ReturnType<typeof groupScene>>

const CHANGES: Record<string, (scene: Scene, holder: Holder) => Promise<unknown>> = {
  'the deletion of a topic': ({ cluster, gateway, topic }, { checkAwaited }) =>
    cluster.services(gateway).directory.delete(topic.name, undefined, { ...BY_OPERATOR, checkAwaited }),
  'the change of a group': ({ groups, ref }, holder) =>
    groups().alter({ ...ref, holder }, { config: { maxAttempts: 3 } }, undefined),
  'the deletion of a group': ({ groups, ref }, holder) => groups().delete({ ...ref, holder }, undefined),
  "the change of Kafka's group": ({ cluster, gateway, ref }, holder) =>
    cluster.services(gateway).kafkaConsumers.configure({ ...ref, holder }, {}),
  'the write of a value': ({ cluster, gateway, topic }, holder) =>
    cluster.append(gateway, topic, 'old', { holder }),
}

for (const [name, change] of Object.entries(CHANGES))
  test(`${name} is dropped if its client leaves while it waits for a leader`, async (t) => {
    const scene = await groupScene(t)
    const { cluster, gateway } = scene
    let hasLeft = false
    const checkAwaited = () => {
      if (hasLeft) throw new SynodError('malformed-request', 'The client has left.')
    }
    cluster.network.isolate(brokerId(gateway))
    await cluster.pass(2_500)
    const changing = change(scene, { group: 'test', caller: '', isAdmin: true, checkAwaited })
    await cluster.pass(50)
    hasLeft = true
    cluster.network.healAll()
    assert.equal((await cluster.refused(changing, 'malformed-request')).message, 'The client has left.')
  })
