import assert from 'node:assert/strict'
import { type CommandOf } from '../../../../src/services/metadata/machine/commands.ts'
import { createTopic, formedMetadata, restoreFrom } from '../command-arbitrary.ts'
import { test } from '../../../support/runner/tiers.ts'

function put(webhook: string, owner = 'ada', topicId = 't1'): CommandOf<'putWebhook'> {
  const secrets = { secret: webhook, keepsSecret: true, atMs: 1, graceMs: 1 }
  const receiver = { url: 'https://shop.example', headers: {}, owner: { id: owner, group: owner } }
  return { kind: 'putWebhook', name: 'a', topicId, webhook, ...secrets, ...receiver }
}

test('a caller has at most 1,000 webhooks, and can still replace them @long', () => {
  const { run } = formedMetadata()
  run(createTopic({ name: 'a' }))
  for (let index = 0; index < 1_000; index++) assert.equal(run(put(`w${index}`)).outcome.kind, 'done')
  const outcomes = [put('more'), put('w0'), put('more', 'bob')].map((command) => run(command).outcome.kind)
  assert.deepEqual(outcomes, ['rejected', 'done', 'done'])
})

test('a webhook survives a checkpoint, but not its topic, and no late command revives it', () => {
  const { metadata, run } = formedMetadata()
  run(createTopic({ name: 'a' }))
  run(put('shop'))
  const restored = restoreFrom([...metadata.allRows()])
  assert.deepEqual([...restored.webhooks.values()], [metadata.webhooks.get('a/shop')])
  assert.ok(restored.takeResetEvents().some(({ kind }) => kind === 'webhooks-changed'))
  run({ kind: 'deleteTopic', name: 'a' })
  run(createTopic({ name: 'a', requestId: 'again', id: 't2' }))
  assert.equal(run(put('shop')).outcome.kind, 'rejected')
  assert.equal(metadata.webhooks.size, 0)
})
