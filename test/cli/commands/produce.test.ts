import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import { CommanderError } from 'commander'
import { JSON_DEPTH_MAX } from '../../../src/base/codec/json-syntax.ts'
import { produce, type ProduceOptions } from '../../../src/cli/commands/records/produce.ts'
import { EXIT } from '../../../src/cli/process/errors.ts'
import { generateKey } from '../../../src/services/access/keys.ts'
import { NO_QUORUM, OUTCOME_UNKNOWN, type Fault } from '../faulty-proxy.ts'
import { clusterAt, collectOutput, DEAD_URL, runCommand } from '../run-command.ts'
import { runSynod } from '../run-synod.ts'
import { startTopicBroker } from '../topic-scene.ts'

test('synod produce', async (t) => {
  const openTopic = await startTopicBroker(t)
  const scene = async (inner: typeof t, counts?: readonly number[]) => {
    const topic = await openTopic(inner, counts)
    const { output, lines } = collectOutput()
    const defaults = { cluster: clusterAt(topic.proxy.url), batch: 1_000, retryFor: 30_000 }
    const send = (text: string, options: Partial<ProduceOptions> = {}) =>
      produce(topic.name, { ...defaults, ...options }, Readable.from([Buffer.from(text)]), output)
    return { ...topic, send, lines }
  }

  await t.test('stores JSON lines byte for byte as values and others as text', async (t) => {
    const { name, send, lines, stored } = await scene(t)
    await send('{"id": 12345678901234567890}\nhello "you"\n', { key: 'k' })
    assert.deepEqual(await stored(), ['0@0 k {"id": 12345678901234567890}', '0@1 k hello "you"'])
    assert.deepEqual(lines, [`Stored 2 records in ${name} (partition 0: 0 to 1).`])
  })

  await t.test(
    'stores JSON as text if it nests too deeply, or when asked, and in the partition asked for',
    async (t) => {
      const { name, send, direct } = await scene(t, [0, 0])
      const nested = (depth: number): string => `${'['.repeat(depth)}"]]{{"${']'.repeat(depth)}`
      await send(`${nested(JSON_DEPTH_MAX)}\n${nested(JSON_DEPTH_MAX + 1)}\n`, { partition: 1 })
      await send('42\n', { text: true, partition: 1 })
      const records = (await direct(`tail ${name} --until latest --partition 1 --json`)).split('\n')
      assert.deepEqual(
        records.map((line) => ('value' in JSON.parse(line) ? 'value' : 'text')),
        ['value', 'text', 'text'],
      )
    },
  )

  await t.test('sends groups of at most --batch lines in order', async (t) => {
    const { name, send, lines, stored, proxy } = await scene(t)
    await send('a\nb\nc\nd\ne\n', { batch: 2, json: true })
    assert.deepEqual(
      proxy.requests.map(({ body }) => JSON.parse(body).records.length),
      [2, 2, 1],
    )
    assert.deepEqual(await stored(), ['0@0 a', '0@1 b', '0@2 c', '0@3 d', '0@4 e'])
    assert.deepEqual(JSON.parse(lines[0] ?? ''), {
      topic: name,
      recordCount: 5,
      partitions: [{ partition: 0, firstOffset: 0, lastOffset: 4 }],
    })
  })

  await t.test('takes keys from a field and names the line that has none', async (t) => {
    const { name, send, lines, stored } = await scene(t)
    await assert.rejects(send('{"id":7}\n{"id":"x"}\n{"other":1}\n', { keyField: 'id', batch: 2 }), {
      message: "Line 3 has no string or number field 'id' to use as the key.",
    })
    assert.deepEqual(lines, [`Stored 2 records in ${name} (partition 0: 0 to 1).`])
    assert.deepEqual(await stored(), ['0@0 7 {"id":7}', '0@1 x {"id":"x"}'])
  })

  await t.test('takes a number as the key exactly as it is written', async (t) => {
    const { send, stored } = await scene(t)
    const ids = ['1850000000000000001', '1850000000000000002', '-0.10000000000000000001']
    await send(ids.map((id) => `{"a":{"id":1}, "id": ${id}}\n`).join(''), { keyField: 'id' })
    assert.deepEqual(
      (await stored()).map((line) => line.split(' ')[1]),
      ids,
    )
  })

  await t.test(
    'stores a record once although there is no quorum, no response or no outcome at first',
    async (t) => {
      const { send, stored, proxy } = await scene(t)
      const faults: Fault[] = [NO_QUORUM, 'lost-response', OUTCOME_UNKNOWN]
      proxy.fault = () => faults.shift()
      await send('a\n')
      assert.equal(proxy.requests.length, 4)
      assert.deepEqual(await stored(), ['0@0 a'])
    },
  )

  await t.test('stores no credential as the key of a record', async (t) => {
    const { name, send, proxy } = await scene(t)
    const { text } = generateKey()
    for (const args of [
      ['produce', name, '--key', text],
      ['produce', name, `--key=${text}`],
      ['value', 'set', name, text, 'x'],
    ]) {
      const { code, err } = await runSynod([...args, '--url', proxy.url])
      assert.equal(code, EXIT.usage)
      assert.match(err, /SYNOD_API_KEY/)
      assert.ok(!err.includes(text))
    }
    assert.equal(proxy.requests.length, 0)
    await assert.rejects(send('a\n', { key: text }), { message: /is a credential/ })
  })

  await t.test('gives up after --retry-for, and at once when trying again cannot help', async (t) => {
    const { name, send, direct, proxy } = await scene(t)
    proxy.fault = () => NO_QUORUM
    await assert.rejects(send('a\n', { retryFor: 0 }), { exitCode: EXIT.tryAgain })
    proxy.fault = () => {}
    await direct(`topic set ${name} closed=true`)
    await assert.rejects(send('a\n'), { exitCode: EXIT.refused, message: /closed/ })
    assert.equal(proxy.requests.length, 2)
  })

  await t.test('reports an unknown outcome only if an earlier attempt may have been stored', async (t) => {
    const { name, send, direct, proxy } = await scene(t)
    const mayBeStored = {
      exitCode: EXIT.refused,
      message: / The records may still have been stored\.$/,
      hint: /synod tail/,
    }
    const once = (...urls: string[]) => send('a\n', { cluster: clusterAt(...urls), retryFor: 0 })
    await assert.rejects(once(DEAD_URL), { exitCode: EXIT.unavailable })
    proxy.fault = () => 'lost-response'
    await assert.rejects(once(proxy.url, DEAD_URL), mayBeStored)
    await direct(`topic set ${name} closed=true`)
    const faults = [OUTCOME_UNKNOWN]
    proxy.fault = () => faults.shift()
    await assert.rejects(send('a\n'), mayBeStored)
  })
})

test('synod produce refuses a batch size out of bounds', async () => {
  await assert.rejects(runCommand('produce', 'orders', '--batch', '1001'), CommanderError)
  await assert.rejects(runCommand('produce', 'orders', '--batch', '0'), CommanderError)
  await assert.rejects(runCommand('produce', 'orders', '--batch', 'x'), CommanderError)
})
