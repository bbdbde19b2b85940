import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { CodecThread } from '../../../../src/services/log/blocks/codec-thread.ts'
import { PARQUET } from '../../../../src/services/log/blocks/parquet.ts'
import { encodeSegment, packSegments } from '../../../../src/services/log/records/segments.ts'
import { eventually } from '../../../support/eventually.ts'
import { upTo } from '../../../support/lists.ts'
import { Random } from '../../../support/random.ts'
import { test } from '../../../support/runner/tiers.ts'
import { awkwardRecords, buildBlock, sampleRecord } from './sample-blocks.ts'

/** A thread that does what the first byte of a footer says, and otherwise responds with its id. */
const UNRULY = new URL(
  `data:text/javascript,${encodeURIComponent(`
    import { parentPort, threadId } from 'node:worker_threads'
    parentPort.on('message', ({ args: [[order]] }) => {
      if (order === 1) process.exit(3)
      if (order === 2) for (;;);
      if (order === 3) for (const all = []; ; ) all.push(new Array(10_000).fill(0))
      parentPort.postMessage({ result: threadId })
    })`)}`,
)

test("the thread gives the results of the codec, and leaves the caller's buffers alone @long", async (t) => {
  const codec = new CodecThread()
  t.after(() => codec.stop())
  const segments = packSegments(0, 2 ** 47, awkwardRecords(new Random(1), 0, 200))
  const block = await buildBlock(codec, segments)
  assert.deepEqual(block, await buildBlock(PARQUET, segments))
  await assert.rejects(codec.decodeGroup(block.footer, block.groups[0]!), { name: 'DamagedBlockError' })
  await assert.rejects(codec.encodeGroup(block.footer, 4), { name: 'CodecFailedError' })
})

test('the row group with the most headers fits the smallest heap @long', async (t) => {
  const codec = new CodecThread(1)
  t.after(() => codec.stop())
  const withHeaders = (offset: number, count: number) =>
    sampleRecord(offset, { headers: upTo(count).map(() => ['', '']) })
  const records = [...upTo(3_900).map((offset) => withHeaders(offset, 128)), withHeaders(3_900, 0xffff)]
  const segments = upTo(4).map((at) =>
    encodeSegment(at * 1_000, (at + 1) * 1_000, records.slice(at * 1_000, (at + 1) * 1_000)),
  )
  const { group } = await codec.encodeGroup(Buffer.concat(segments.map(({ bytes }) => bytes)), 4)
  assert.equal(group.recordCount, 3_901)
})

test('a job that ends, stalls or exhausts the thread fails alone @long', async (t) => {
  const [codec, impatient] = [
    new CodecThread(1, { program: UNRULY }),
    new CodecThread(1, { program: UNRULY, jobMs: 50 }),
  ]
  t.after(() => [codec, impatient].forEach((each) => each.stop()))
  const outcomes = await Promise.all(
    [0, 1, 0, 3, 0].map((order) =>
      codec.decodeFooter(Buffer.of(order)).then(
        () => 'done',
        ({ name }: Error) => name,
      ),
    ),
  )
  assert.deepEqual(outcomes, ['done', 'CodecFailedError', 'done', 'DamagedBlockError', 'done'])
  await assert.rejects(impatient.decodeFooter(Buffer.of(2)), {
    name: 'CodecFailedError',
    message: /within 50 ms/,
  })

  const unfinished = [2, 0].map((order) => codec.decodeFooter(Buffer.of(order)))
  codec.stop()
  await Promise.all([...unfinished, codec.encodeFooter([])].map((job) => assert.rejects(job, /was stopped/)))
})

test('an idle thread ends, and does not keep its process alive @long', async (t) => {
  const codec = new CodecThread(1, { program: UNRULY, idleMs: 1 })
  t.after(() => codec.stop())
  const first = await codec.decodeFooter(Buffer.of(0))
  await eventually(async () => assert.notEqual(await codec.decodeFooter(Buffer.of(0)), first))

  const module = new URL('../../../../src/services/log/blocks/codec-thread.js', import.meta.url)
  const script = `import('${module.href}').then(async ({ CodecThread }) => console.log((await new CodecThread().encodeFooter([])).length > 0))`
  const { stdout, status } = spawnSync(process.execPath, ['-e', script], {
    encoding: 'utf8',
    timeout: 30_000,
  })
  assert.deepEqual([stdout, status], ['true\n', 0])
})
