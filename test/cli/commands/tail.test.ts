import assert from 'node:assert/strict'
import { test } from 'node:test'
import { postBatch } from '../../../src/cli/client/calls.ts'
import { tail, type TailOptions } from '../../../src/cli/commands/records/tail.ts'
import { EXIT } from '../../../src/cli/process/errors.ts'
import { eventually } from '../../support/eventually.ts'
import { clusterAt, collectOutput, commandsAt, DEAD_URL } from '../run-command.ts'
import { startTopicBroker } from '../topic-scene.ts'

test('synod tail', async (t) => {
  const openTopic = await startTopicBroker(t)
  const scene = async (inner: typeof t, counts: readonly number[]) => {
    const topic = await openTopic(inner, counts)
    const follow = (options: Partial<TailOptions> = {}) => {
      const { output, lines, notes } = collectOutput()
      const ended = tail(topic.name, { cluster: clusterAt(topic.proxy.url), ...options }, output)
      ended.catch(() => undefined)
      const prints = (...wanted: string[]) => eventually(() => assert.deepEqual(lines.toSorted(), wanted))
      return { lines, notes, ended, prints }
    }
    return { ...topic, follow }
  }

  await t.test(
    'with --until latest, prints the existing records, with --json as the broker sends them',
    async (t) => {
      const { name, run, cluster } = await scene(t, [1, 2])
      assert.equal(await run(`tail ${name} --until latest --partition 1`), '1@0 v0\n1@1 v1')
      await postBatch(cluster, name, ['{"partition":0,"value":{"id": 12345678901234567890}}'], {})
      assert.match(
        await run(`tail ${name} --until latest --partition 0 --from 1 --json`),
        /^\{"topic":.*"value":\{"id": 12345678901234567890\}\}$/,
      )
    },
  )

  await t.test('resumes after a broken connection, and ends with a note at a closed topic', async (t) => {
    const { name, follow, proxy, put, direct } = await scene(t, [2, 1])
    const { prints, notes, ended } = follow({ from: '-1' })
    await prints('0@1 v1', '1@0 v0')
    proxy.breakConnections()
    await put({ partition: 0, text: 'a' }, { partition: 0, text: 'b' })
    await direct(`topic set ${name} closed=true --yes`)
    await ended
    await prints('0@1 v1', '0@2 a', '0@3 b', '1@0 v0')
    assert.equal(notes.at(-1), `The topic ${name} is closed, so no more records will come.`)
  })

  await t.test('keeps its end across a broken connection', async (t) => {
    const { follow, proxy, put } = await scene(t, [1, 1])
    // Partition 1 ends at what is its latest record now.
    const { prints, ended } = follow({ until: '0@2' })
    await prints('0@0 v0', '1@0 v0')
    await put({ partition: 1, text: 'late' })
    proxy.breakConnections()
    await put({ partition: 0, text: 'a' }, { partition: 0, text: 'b' })
    await ended
    await prints('0@0 v0', '0@1 a', '1@0 v0')
  })

  await t.test('fails when its topic is deleted', async (t) => {
    const { name, follow, direct } = await scene(t, [1])
    const { prints, ended } = follow({ from: 'earliest' })
    await prints('0@0 v0')
    await direct(`topic delete ${name} --yes`)
    await assert.rejects(ended, { exitCode: EXIT.refused, message: /deleted/ })
  })
})

test('synod tail fails at once if no broker responds at the start', async () => {
  await assert.rejects(commandsAt(DEAD_URL)('tail orders'), { exitCode: EXIT.unavailable })
})

test('synod tail rejects options that do not fit a group', async () => {
  const run = commandsAt(DEAD_URL)
  await assert.rejects(run('tail orders --mode queue'), /--mode needs --group/)
  await assert.rejects(run('tail orders --group g --partition 0'), /combined with --partition/)
  await assert.rejects(run('tail orders --group g --until latest'), /combined with --until/)
})
