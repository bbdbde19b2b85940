import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CommanderError } from 'commander'
import { DEFAULT_TOPIC_CONFIG } from '../../../src/base/topic-settings.ts'
import { ProblemError } from '../../../src/cli/client/errors.ts'
import { runCommand } from '../run-command.ts'
import { startTopicBroker } from '../topic-scene.ts'

test('synod topic', async (t) => {
  const scene = await startTopicBroker(t)

  await t.test('creates a topic with only the given options, and reports that it exists', async (t) => {
    const { run, proxy } = await scene(t)
    const create = 'topic create orders --partitions 2 --set retentionMs=1m --set closed=false'
    assert.equal(await run(create), 'Created orders with 2 partitions.')
    assert.deepEqual(JSON.parse(proxy.requests[0]!.body), {
      partitions: 2,
      config: { retentionMs: 60000, closed: false },
    })
    assert.equal(await run(create), 'orders already exists with 2 partitions.')
  })

  await t.test('lists all pages', async (t) => {
    const { run, proxy } = await scene(t)
    for (const name of ['page-a', 'page-b', 'page-c']) await run(`topic create ${name} --partitions 1`)
    // A real page has 1,000 topics.
    proxy.fault = ({ path }) => ({ path: path.replace('limit=1000', 'limit=2') })
    assert.equal(await run('topic list --prefix page-'), 'page-a\npage-b\npage-c')
    assert.match(proxy.requests.at(-1)!.path, /pageToken=/)
    assert.equal(await run('topic list --prefix page- --json'), '{"topics":["page-a","page-b","page-c"]}')
  })

  await t.test('explains why one broker leads all partitions of a light topic', async (t) => {
    const { run, proxy } = await scene(t)
    await run('topic create light --partitions 2')
    assert.doesNotMatch(await run('topic show light'), /gather/)
    // A single broker gathers nothing, so the proxy adds the field.
    const topic = JSON.parse(await run('topic show light --json')) as object
    proxy.fault = () => ({ status: 200, body: JSON.stringify({ ...topic, commonLeader: '3' }) })
    assert.match(await run('topic show light'), /the leaders gather at broker 3\./)
  })

  await t.test('adds partitions', async (t) => {
    const { run } = await scene(t)
    await run('topic create growing --partitions 1')
    assert.equal(await run('topic set growing partitions=3'), 'Changed growing: partitions=3')
    assert.equal(await run('topic create growing'), 'growing already exists with 3 partitions.')
  })

  await t.test('changes settings, with sizes in units, and shows their new values', async (t) => {
    const { name, run } = await scene(t)
    assert.equal(
      await run(`topic set ${name} retentionBytes=20MiB retentionMs=null`),
      `Changed ${name}: retentionMs=null  retentionBytes=20MiB`,
    )
  })

  await t.test('asks before it compacts a topic that has records', async (t) => {
    const { name, run } = await scene(t, [1])
    await assert.rejects(run(`topic set ${name} cleanup=compact`), { exitCode: 64, hint: /--yes/ })
    await run(`topic set ${name} cleanup=compact --yes`)
    assert.match(await run(`topic show ${name}`), /has a key index/)
  })

  await t.test('asks before a limit deletes records, now or within a minute', async (t) => {
    const { name, direct: run } = await scene(t, [5])
    const asks = (settings: string, message: RegExp) =>
      assert.rejects(run(`topic set ${name} ${settings}`), { exitCode: 64, message, hint: /--yes/ })
    await run(`topic set ${name} retentionMs=1d`)
    await asks('retentionMs=30s', /This deletes all 5 records\./)
    await asks('retentionFrom=timestamp', /This deletes up to 5 records\./)
    await run(`topic set ${name} cleanup=none retentionMs=30s`)
    await asks('cleanup=delete', /This deletes all 5 records\./)
    await run(`topic set ${name} cleanup=compact compactAfterMs=1d --yes`)
    await asks('compactAfterMs=1h', /Compaction deletes/)
  })

  await t.test('claims no key index for a compacted topic with free placement', async (t) => {
    const { name, run } = await scene(t, [0])
    await run(`topic set ${name} cleanup=compact keyPlacement=free --yes`)
    assert.doesNotMatch(await run(`topic show ${name}`), /has a key index/)
  })

  await t.test('shows the partitions, and all settings in lines that fit a terminal', async (t) => {
    const { name, run } = await scene(t, [42])
    const text = await run(`topic show ${name}`)
    assert.match(text, /^0 +1 +1 +1 +0 +42 +[\d.]+ (Ki)?B$/m)
    for (const setting of Object.keys(DEFAULT_TOPIC_CONFIG)) assert.ok(text.includes(`${setting}=`), setting)
    assert.doesNotMatch(text, /.{81}/)
  })

  await t.test('trims a partition and says where it begins', async (t) => {
    const { name, run } = await scene(t, [0, 5])
    const trim = `topic trim ${name} --partition 1 --before`
    await assert.rejects(run(trim, '3'), {
      exitCode: 64,
      message: /This deletes 3 of 5 records\./,
      hint: /--yes/,
    })
    await assert.rejects(run(trim, '500'), { message: /ends at offset \d+/ })
    assert.equal(await run(trim, '5', '--yes'), `Partition 1 of ${name} begins at offset 5.`)
    assert.deepEqual(JSON.parse(await run(trim, '5', '--json')), { topic: name, partition: 1, logStart: 5 })
    for (const offset of ['-1', 'ten', '9007199254740993'])
      await assert.rejects(run(trim, offset), CommanderError)
  })

  await t.test('erases keys and waits, and names a key that is not base64 only by its place', async (t) => {
    const { name, direct: run, put } = await scene(t)
    await put(...['ada', 'bob', 'cy', 'ada'].map((key) => ({ key, text: 'x' })))
    await assert.rejects(run(`topic erase ${name} ada bob`), {
      exitCode: 64,
      message: /2 keys.*\n.*deletes 3 records\./,
    })
    assert.match(
      await run(`topic erase ${name} YWRh --key Ym9i --base64 --yes`),
      new RegExp(`^op\\d+ \\(erase, 2 keys of ${name}\\) is done.*\\nIt erased at least 3 records`),
    )
    assert.match(await run(`topic erase ${name} cyy --yes`), /counted no erased record/)
    await assert.rejects(run(`topic erase ${name}`), { exitCode: 64, hint: /--removed$/ })
    await assert.rejects(run(`topic erase ${name}`, ''), /A key is empty/)
    assert.match(await run(`topic erase ${name} --removed --no-wait`), /trimmed and deleted records/)
    await assert.rejects(run(`topic erase ${name} ada! --base64 --yes`), /keysBase64\[0\] is not base64/)
    await assert.rejects(run('topic erase _synod.audit --removed'), /read-only/)
  })

  await t.test('deletes a topic, and escapes its name', async (t) => {
    const { name, run, direct } = await scene(t)
    await direct(`group create ${name} g`)
    await direct(`schedule set ${name} daily x --delay 1h`)
    await assert.rejects(direct(`topic delete ${name}`), {
      exitCode: 64,
      message: /no records\.\n.*also deletes 1 consumer group and 1 schedule\./,
    })
    await assert.rejects(run(`topic delete ${name}/groups/g --yes`), ProblemError)
    assert.equal(await run(`topic delete ${name} --yes`), `Deleted ${name}.`)
    assert.equal(await run(`topic list --prefix ${name}`), '')
  })
})

test('synod topic rejects invalid numbers and settings', async () => {
  await assert.rejects(runCommand('topic', 'create', 'a', '--partitions', 'two'), CommanderError)
  await assert.rejects(runCommand('topic', 'create', 'a', '--config', 'retention'), CommanderError)
  await assert.rejects(runCommand('topic', 'create'), CommanderError)
})
