import assert from 'node:assert/strict'
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { getTopic } from '../../../src/cli/client/calls.ts'
import { UnreachableError } from '../../../src/cli/client/errors.ts'
import { EXIT } from '../../../src/cli/process/errors.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { startTopicBroker } from '../topic-scene.ts'

const placesIn = (text: string): string[] =>
  [...text.matchAll(/^\{.*"partition":(\d+),"offset":(\d+),.*\}$/gm)].map(
    ([, partition, offset]) => `${partition}@${offset}`,
  )

test('synod topic export', async (t) => {
  const openTopic = await startTopicBroker(t)
  const scene = async (inner: typeof t, counts = [3, 1]) => {
    const topic = await openTopic(inner, counts)
    const { name, proxy } = topic
    const file = join(tempDir(inner), 'orders.ndjson')
    const run = (...flags: string[]) => topic.run(`topic export ${name}`, ...flags)
    /** Leaves a file with two records. */
    const interrupt = async () => {
      proxy.fault = ({ path }) => (path.includes('/stream') ? { breakAfterLines: 2 } : undefined)
      await assert.rejects(run('-o', file, '--retry-for', '0'), UnreachableError)
      proxy.fault = () => {}
    }
    const whole = `${await topic.direct(`topic export ${name}`)}\n`
    return { ...topic, run, file, whole, interrupt, content: () => readFileSync(file, 'utf8') }
  }

  await t.test('writes each partition between the two ends, which are fixed first', async (t) => {
    const { run, proxy, put } = await scene(t)
    assert.deepEqual(placesIn(await run('--from', '0@1', '--until', '0@2')), ['0@1', '1@0'])
    assert.equal(await run('--partition', '1', '--from', '1'), '')
    assert.ok(proxy.requests.some(({ path }) => path.includes('consistency=linearizable')))
    await assert.rejects(run('--from', '0@x'), { exitCode: EXIT.usage })
    await assert.rejects(run('--until', '0@4'), /ends at 3/)
    proxy.fault = async ({ path }) =>
      void (path.includes('/stream') && (await put({ partition: 1, text: 'late' })))
    assert.deepEqual(placesIn(await run()), ['0@0', '0@1', '0@2', '1@0'])
  })

  await t.test('fails if the topic was created again meanwhile', async (t) => {
    for (const request of ['/stream', '/records'])
      for (const isShorter of [false, true]) {
        const { name, run, direct, proxy, recreate } = await scene(t, [3])
        const replace = () => direct(`topic delete ${name} --yes`).then(() => direct(`topic create ${name}`))
        proxy.fault = async ({ path }) =>
          void (path.includes(request) && (await (isShorter ? replace : recreate)()))
        await assert.rejects(run(), /deleted and created again/)
      }
  })

  await t.test('resumes a broken stream', async (t) => {
    const { run, proxy, whole } = await scene(t)
    proxy.fault = ({ path }) => (path.includes('/stream') ? { breakAfterLines: 1 } : undefined)
    const printed = await run()
    assert.equal(printed.slice(0, whole.length), whole)
    assert.match(printed.slice(whole.length), /^(No broker responds .* Retrying for up to 30 s\.\n?)+$/)
  })

  await t.test('never overwrites a file, and suggests --resume', async (t) => {
    const { name, run, file } = await scene(t, [1])
    assert.equal(await run('-o', file), `Wrote 1 record of ${name} into ${file}.`)
    assert.equal(existsSync(`${file}.progress`), false)
    await assert.rejects(run('-o', file), { exitCode: EXIT.usage, hint: /resume/ })
    assert.equal(await run('-o', file, '--resume'), `Nothing to do: ${file} is complete.`)
  })

  await t.test('resumes up to the original end and drops a partial line', async (t) => {
    const { name, run, file, whole, interrupt, content, put } = await scene(t)
    await interrupt()
    assert.deepEqual(placesIn(content()), ['0@0', '0@1'])
    assert.equal(statSync(file).mode & 0o777, 0o600)
    writeFileSync(file, `${content()}{"topic":"ord`)
    await put({ partition: 0, text: 'late' }, { partition: 1, text: 'late' })
    assert.equal(await run('-o', file, '--resume'), `Wrote 2 records of ${name} into ${file}.`)
    assert.equal(content(), whole)
  })

  await t.test('resumes after the disk filled up in the middle of a write', async (t) => {
    const { run, file, whole, content } = await scene(t)
    const handle = await open(`${file}.probe`, 'w')
    await handle.close()
    let writeCount = 0
    const write = t.mock.method(Object.getPrototypeOf(handle), 'write', (bytes: Buffer) => {
      if (writeCount++ > 0) throw new Error('ENOSPC')
      writeFileSync(file, bytes.subarray(0, 5))
      return { bytesWritten: 5 }
    })
    await assert.rejects(run('-o', file), /ENOSPC/)
    write.mock.restore()
    await run('-o', file, '--resume')
    assert.equal(content(), whole)
  })

  await t.test('resumes an export that was interrupted before it created the file', async (t) => {
    const { name, cluster, run, file, content } = await scene(t)
    const ranges = [{ partition: 0, nextOffset: 0, untilOffset: 1 }]
    const { id: topicId } = await getTopic(cluster, name)
    writeFileSync(`${file}.progress`, JSON.stringify({ topic: name, topicId, ranges, bytes: 0 }))
    await run('-o', file, '--resume')
    assert.deepEqual(placesIn(content()), ['0@0'])
  })

  await t.test(
    'refuses to resume after a trim, with a truncated file, or in a re-created topic',
    async (t) => {
      const { name, run, file, interrupt, recreate, direct } = await scene(t)
      const resume = () => run('-o', file, '--resume')
      await interrupt()
      await direct(`topic trim ${name} --partition 0 --before 3 --yes`)
      await assert.rejects(resume(), { exitCode: EXIT.refused, message: /trimmed|begins at|no longer/ })
      writeFileSync(file, '')
      await assert.rejects(resume(), /shorter/)
      await recreate()
      await assert.rejects(resume(), /another topic/)
      writeFileSync(`${file}.progress`, 'x')
      await assert.rejects(resume(), /not a valid progress file/)
    },
  )
})
