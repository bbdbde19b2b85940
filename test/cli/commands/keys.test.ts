import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'

import { postBatch } from '../../../src/cli/client/calls.ts'
import { ClusterClient, dataOf } from '../../../src/cli/client/cluster-client.ts'
import { NO_CREDENTIALS } from '../../../src/cli/client/credentials.ts'
import { tail as runTail } from '../../../src/cli/commands/records/tail.ts'
import { eventually } from '../../support/eventually.ts'
import { startLocalBroker } from '../../support/local-broker.ts'
import { clusterAt, collectOutput, commandsAt, startCommand } from '../run-command.ts'

const LONG = '{"id":12345678901234567890}'
const offsetsIn = (lines: string) =>
  Array.from(lines.matchAll(/"offset":(\d+)/g), ([, offset]) => Number(offset))

test('the commands for record keys', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'synod-keys-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const clusterSecretFile = join(folder, 'secret')
  writeFileSync(clusterSecretFile, randomBytes(32).toString('hex'), { mode: 0o600 })
  const { publicUrl: url } = await startLocalBroker(t, { clusterSecretFile })
  const run = commandsAt(url)
  const put = (topic: string, ...keys: string[]) =>
    postBatch(
      clusterAt(url),
      topic,
      keys.map((key, n) => `{"key":"${key}","value":{"n":${n}}}`),
      {},
    )

  await t.test('value gets, puts, deletes and lists, with conditions and exact numbers', async () => {
    await assert.rejects(run('value list carts'), { hint: /synod topic create carts --set keyIndex=true/ })
    await run('topic create carts --set keyIndex=true')
    assert.equal(
      await run(`value set carts eu/ada ${LONG} --if-absent`),
      "Stored the value of 'eu/ada' in carts (0@0).",
    )
    await assert.rejects(run('value set carts eu/ada 1 --if-absent'), {
      exitCode: 1,
      hint: /synod value get/,
    })
    await run('value set carts us/bob hello')
    assert.equal(await run('value get carts eu/ada'), LONG)
    assert.equal(await run('value list carts'), `0@0 eu/ada ${LONG}\n0@1 us/bob hello`)
    assert.equal(await run('value list carts --key-prefix us/'), '0@1 us/bob hello')
    const json = await run('value get carts eu/ada --json')
    assert.ok(json.endsWith(`"value":${LONG}}`))
    const { etag } = JSON.parse(json) as { etag: string }
    await assert.rejects(run(`value delete carts us/bob --if-match ${etag}`), { exitCode: 1 })
    await run(`value delete carts eu/ada --if-match ${etag.replaceAll('"', '')}`)
    await assert.rejects(run('value get carts eu/ada'), /has no value in carts/)
  })

  await t.test('a grant with a key that is not encoded gets its correction', () =>
    assert.rejects(
      run('token create --grant read:orders/ada@example.com'),
      /Write read:orders\/ada%40example.com\.$/,
    ),
  )

  await t.test('tail and export select records', async () => {
    await run('topic create orders-eu')
    await put('orders-eu', 'a.1', 'b', 'a.2', 'a.1', 'b')
    const cases = {
      '--key a.1 --key a.2': [0, 2, 3],
      '--key-prefix a. --filter n<3': [0, 2],
      '--key a.1 --from -1': [3],
      '--key none': [],
      '--key-prefix b --key-prefix a.2 --filter n>1 --filter n<9': [2, 4],
    }
    for (const [options, offsets] of Object.entries(cases))
      for (const command of ['tail orders-eu --until latest --json', 'topic export orders-eu'])
        assert.deepEqual(offsetsIn(await run(`${command} ${options}`)), offsets, `${command} ${options}`)
    await assert.rejects(run('tail orders-eu --filter', 'a:1 b!=2'), {
      exitCode: 64,
      message: /at character 5/,
      hint: /^Write -b:2/,
    })
    await run('topic create wide --partitions 3')
    for (const key of ['a', 'b', 'c', 'd e', 'f']) await put('wide', key)
    assert.match(await run('tail wide --newest 2'), /^\d@\d "d e" \S+\n\d@\d f \S+$/)
    await assert.rejects(run('tail orders-eu --group g --key a'), { exitCode: 64 })
    assert.equal(await run('tail orders-* --until latest --key a.2'), 'orders-eu 0@2 a.2 {"n":2}')
  })

  await t.test('tail follows a key, with exact numbers, until its topic is deleted', async () => {
    await run('value set carts us/bob', LONG)
    const tail = await startCommand('tail', 'carts', '--key', 'us/bob', '--from', '-1', '--url', url)
    await eventually(() => assert.equal(tail.lines.length, 1))
    for (const key of ['eu/ada', 'us/bob']) await run(`value set carts ${key} next`)
    await eventually(() => assert.deepEqual(tail.lines, [`0@3 us/bob ${LONG}`, '0@5 us/bob next']))
    await run('topic delete carts --yes')
    await assert.rejects(tail.ended, { exitCode: 1 })
  })

  await t.test('an export ends and resumes in gaps, and its import keeps the latest values', async () => {
    await run('topic create state --set cleanup=compact --set compactWithinMs=1000 --set tombstoneMs=1000')
    await put('state', 'a', 'b', 'c', 'a', 'd', 'c')
    await run('value delete state d')
    // The tombstone goes too, so a gap ends the log.
    await eventually(async () => assert.deepEqual(offsetsIn(await run('topic export state')), [1, 3, 5]), {
      timeoutMs: 60_000,
    })
    assert.deepEqual(offsetsIn(await run('topic export state --from 2 --until 5')), [3])
    for (const command of ['tail state --until latest --json', 'topic export state'])
      assert.deepEqual(offsetsIn(await run(`${command} --from -2`)), [3, 5], command)

    const file = join(folder, 'state.ndjson')
    const first = `${await run('topic export state --until 2')}\n`
    const { id: topicId } = JSON.parse(await run('topic show state --json')) as { id: string }
    const ranges = [{ partition: 0, nextOffset: 2, untilOffset: 7 }]
    writeFileSync(file, `${first}{"cut`)
    writeFileSync(
      `${file}.progress`,
      JSON.stringify({ topic: 'state', topicId, ranges, bytes: first.length }),
    )
    await run('topic export state --resume -o', file)
    assert.deepEqual(offsetsIn(readFileSync(file, 'utf8')), [1, 3, 5])
    await run('topic create copy --set cleanup=compact')
    await run('topic import copy', file)
    assert.equal(await run('value list copy'), '0@0 b {"n":1}\n0@1 a {"n":3}\n0@2 c {"n":5}')

    await run('topic create wider --partitions 4 --set cleanup=compact')
    await assert.rejects(run('topic import wider', file), { exitCode: 1, hint: /Use --repartition/ })
    writeFileSync(file, '{"key":"a","value":1}\n{"value":2}\n')
    await assert.rejects(run('topic import wider', file), /Line 2 has no key/)
    assert.equal(await run('topic export wider'), '')
  })

  // The first key closes the cluster, so this comes last.
  await t.test('tail follows the last records that a token may read, even if it sees the topic', async () => {
    const { api } = clusterAt(url)
    const { secret: key } = await dataOf(
      api.POST('/v1/api-keys', { body: { name: 'shop', grants: ['admin'] } }),
    )
    const clusterOf = (secret: string) => new ClusterClient([url], { ...NO_CREDENTIALS, key: () => secret })
    const admin = clusterOf(key).api
    const body = { grants: ['read:orders-eu/a.2', 'produce:orders-eu'] }
    const cluster = clusterOf((await dataOf(admin.POST('/v1/tokens', { body }))).token)
    const { output, lines } = collectOutput()
    const ended = assert.rejects(runTail('orders-eu', { cluster, from: '-1' }, output))
    await eventually(() => assert.deepEqual(lines, ['0@2 a.2 {"n":2}']))
    await assert.rejects(
      runTail('orders-eu', { cluster, until: 'latest', key: ['b'] }, output),
      /this token of 'shop'/,
    )
    await admin.DELETE('/v1/topics/{topic}', { params: { path: { topic: 'orders-eu' } } })
    await ended
  })
})
