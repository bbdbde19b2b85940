// What an operator of a standby learns early, can repeat, and can undo.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readRole } from '../../../src/cli/backup/role.ts'
import { getTopic } from '../../../src/cli/client/calls.ts'
import { isProblemWith } from '../../../src/cli/client/errors.ts'
import { pluck } from '../../support/lists.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { NO_QUORUM } from '../faulty-proxy.ts'
import { runHere } from '../run-command.ts'
import type { Site } from './backup-scene.ts'
import { startStandbyScene } from './standby-scene.ts'

function synod({ proxy }: Site, key: string, words: string) {
  return runHere([...words.split(' '), '--url', proxy.url], { SYNOD_API_KEY: key })
}

for (const step of ['API keys', 'last topic'])
  test(`the same command finishes a promotion that failed at its ${step}, and brings back no revoked key`, async (t) => {
    const { source, standby, folder, backUp, flipBit } = await startStandbyScene(t)
    await source.put('orders', { text: 'later' })
    const block = `blocks/${(await backUp()).id}/1.parquet`
    const ops = (await synod(source, '', 'api-key create ops --grant admin')).out.trim()
    const intern = (await synod(source, ops, 'api-key create intern --grant read:*')).out.trim()
    const { id } = JSON.parse((await synod(source, ops, `backup create ${folder} --json`)).out) as {
      id: string
    }
    const promote = (key: string, more = '') =>
      synod(standby, key, `backup restore ${folder} --promote --api-keys all --backup ${id}${more}`)
    const revoke = async () => assert.equal((await synod(standby, ops, 'api-key revoke intern')).code, 0)
    if (step === 'API keys') {
      standby.proxy.fault = ({ method, path }) =>
        method === 'POST' && path.endsWith('/api-keys') ? NO_QUORUM : undefined
      assert.match(
        (await promote('', ' --retry-for 0')).err,
        /To finish the promotion, run the command again/,
      )
      standby.proxy.fault = () => undefined
      await standby.put('orders', { text: 'new' })
      assert.match((await promote('')).err, /This cluster is promoted/)
      await revoke()
    } else {
      flipBit(block)
      assert.match((await promote('')).err, /orders is NOT restored/)
      await revoke()
      flipBit(block)
      assert.match((await promote(ops)).err, /this one adds none.*This cluster is promoted/s)
    }
    assert.match((await promote(ops)).err, /Its promotion is finished/)
    assert.notEqual((await synod(standby, intern, 'whoami')).code, 0)
  })

test('without an archive target, the follower names an archived topic, and a promotion opens all that have a copy', async (t) => {
  const { source, standby, follower, backUp, catchUp, newFollower, restore, promote } =
    await startStandbyScene(t, { sourceFlags: { 'archive.target': tempDir(t) } })
  await source.topic('copied', 2, '--set archive=true --set retentionBytes=1GiB')
  await backUp()
  const { failed } = (await follower.follow())!
  assert.deepEqual(
    failed.map(({ name, error }) => [name, isProblemWith(error, 'archive-not-ready')]),
    [['copied', true]],
  )
  await catchUp(await newFollower({ name: 'second', archive: false }))
  await source.topic('recent', 2, '--set archive=true')
  await backUp()
  standby.proxy.fault = ({ path }) => (path.endsWith('/copied/terms') ? NO_QUORUM : undefined)
  await assert.rejects(restore('--promote --retry-for 0'), /copied is NOT restored/)
  await assert.rejects(promote(), {
    message: /^recent is NOT restored.*no archive target\.$/,
    hint: /--no-archive/,
  })
  const { archive, retentionBytes, origin } = (await getTopic(standby.cluster, 'copied')).config
  assert.deepEqual([archive, retentionBytes, origin], [false, null, null])
  await standby.put('orders', { text: 'new' })
  assert.match(await promote('--no-archive'), /This cluster is promoted/)
  for (const name of ['copied', 'recent'])
    assert.equal(await standby.exported(name), await source.exported(name))
})

test('the follower checks each block of an outdated topic once', async (t) => {
  const { source, standby, follower, backUp, catchUp, flipBit } = await startStandbyScene(t)
  await source.put('orders', { key: 'ada', text: 'of ada' })
  const { createdAt } = await catchUp()
  await source.direct('topic erase orders ada --yes')
  const block = `blocks/${(await backUp()).id}/1.parquet`
  flipBit(block)
  assert.deepEqual(pluck((await follower.follow())!.failed, 'name'), ['orders'])
  assert.equal((await readRole(standby.cluster)).standby!.copiedMs, Date.parse(createdAt))
  flipBit(block)
  assert.deepEqual((await follower.follow())!.failed, [])
  await backUp()
  flipBit(block)
  const { outdated, failed } = (await follower.follow())!
  assert.deepEqual([outdated, failed], [['orders'], []])
})

test('a topic shows that a switch has closed it, and --reopen frees a standby or a replaced source once it is empty', async (t) => {
  const { source, standby, follower, backUp, promote, assertRefused } = await startStandbyScene(t)
  assert.doesNotMatch(await source.direct('topic show orders'), /closed for a switch/)
  await backUp('--close')
  assert.match(await source.direct('topic show orders'), /closed for a switch/)
  await assertRefused(() => backUp('--reopen', standby), /is a standby with copies of orders/)
  await standby.direct('topic delete orders --yes')
  await backUp('--reopen', standby)
  await assert.rejects(follower.renew(), /no longer a standby/)

  assert.match(await promote(), /no record is lost/)
  await assert.rejects(backUp('--reopen'), { hint: /first delete its closed topics/ })
  await source.direct('topic delete orders --yes')
  await backUp('--reopen')
  await source.topic('orders', 1)
  await assert.rejects(backUp(), /was promoted/)
})
