import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { startGroupBroker } from '../../api/http/groups/group-broker.ts'
import { fields } from '../../api/http/support/open-gateway.ts'
import { within } from '../../support/eventually.ts'
import type { BrokerFlags } from '../../support/local-broker.ts'
import { startReceiver, type Respond } from './receiver.ts'

/** A real broker in this process that may call loopback. Subtests share it, each with its own topic and receiver. */
export async function startWebhookBroker(t: TestContext, flags: BrokerFlags = {}) {
  const { broker, url, api, scene } = await startGroupBroker(t, { 'webhooks.allow': 'loopback', ...flags })

  /** A new topic with the webhook 'shop'. */
  async function hooked(spec: object = {}, respond?: Respond) {
    const { name, topic, produce } = await scene([0])
    const receiver = await startReceiver(t, respond)
    const [path, group] = [`${topic}/webhooks/shop`, `${topic}/groups/_synod.webhook.shop`]
    const { body } = await api
      .put(path)
      .send({ url: receiver.url, ...spec })
      .expect(201)
    const shows = (expected: Record<string, unknown>) =>
      within(30_000, () => api.get(path).expect(fields(expected)))
    return { name, topic, path, group, produce, receiver, shows, secret: body.secret as string }
  }
  const metric = async (name: string) =>
    Number(new RegExp(`^synod_${name} (.*)`, 'm').exec((await api.get('/metrics')).text)![1])
  const measures = (name: string, expected: number) =>
    within(30_000, async () => assert.equal(await metric(name), expected))
  return { broker, url, api, scene, hooked, metric, measures }
}
