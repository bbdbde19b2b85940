import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isSignedBy, startReceiver } from '../../services/webhooks/receiver.ts'
import { startWebhookBroker } from '../../services/webhooks/scene.ts'
import { within } from '../../support/eventually.ts'
import { commandsAt } from '../run-command.ts'

test('synod webhook takes a webhook through its life', async (t) => {
  const { url, scene } = await startWebhookBroker(t)
  const synod = commandsAt(url)
  const shows = (expected: RegExp) =>
    within(30_000, async () => assert.match(await synod('webhook show t1 shop'), expected))
  await scene([1])
  const receiver = await startReceiver(t, (_, response) => void response.writeHead(500).end('out of\nstock'))
  assert.match(await synod('webhook list'), /^No webhooks found/)

  const created = await synod(
    `webhook set t1 shop ${receiver.url}/in --from earliest --set maxAttempts=1 --header`,
    'X-Key: a b',
  )
  const [secret] = /whsec_\S+/.exec(created)!
  await shows(
    /Parked records\..*\nWhy requests have failed: Status 500: out of stock\n.*--state parked\n.*webhook replay t1 shop/,
  )
  assert.match(
    await synod('webhook list t1'),
    /^t1 +shop +parked records +0 +1 +anonymous +http:\/\/127.0.0.1:\d+$/m,
  )
  await assert.rejects(synod('webhook test t1 shop'), /The test has failed. Status 500/)

  receiver.respond = () => 200
  assert.match(await synod('webhook test t1 shop'), /responded with 200/)
  assert.ok(isSignedBy(secret, receiver.requests.at(-1)!))
  assert.equal(receiver.requests.at(-1)!.headers['x-key'], 'a b')
  await synod('webhook pause t1 shop')
  assert.match(await synod('webhook replay t1 shop'), /^Sending 1 parked record and 0 delayed records again/)
  await shows(/Paused\. 1 record behind/)
  await synod('webhook resume t1 shop')
  await shows(/Up to date/)

  assert.match(await synod(`webhook set t1 shop ${receiver.url}`), /^Replaced .* no headers of its own/)
  assert.match(await synod('webhook rotate t1 shop --grace 0'), /whsec_.*no longer sign/s)
  await assert.rejects(synod('webhook delete t1 shop'), /permanently delete.*no unfinished records/s)
  await synod('webhook delete t1 shop --yes')
  await assert.rejects(synod('webhook show t1 shop'), /has no webhook 'shop'/)
})
