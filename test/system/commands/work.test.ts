import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { SECOND_SIGNAL_AFTER_MS } from '../../../src/cli/signals.ts'
import { MAIN, startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { launchBroker } from '../../support/served-broker.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { call, createTopic, json } from '../api.ts'

const PATIENCE_MS = 25_000
const LONG_NUMBER = '{"id": 12345678901234567890}'
/** Runs until the test creates the file `go`, or removes the folder. */
const GATED = 'echo "began $SYNOD_OFFSET"; while [ -e send-mail ] && [ ! -e go ]; do sleep 0.05; done'

/** A topic with these records (as JSON), and a folder with `script` as ./send-mail. */
async function openScene(
  t: TestContext,
  url: string,
  topic: string,
  records: readonly string[],
  script = '',
) {
  const folder = tempDir(t)
  const write = (name: string, text: string) => writeFileSync(join(folder, name), text, { mode: 0o755 })
  write('send-mail', `#!/bin/sh\n${script}\n`)
  await createTopic(url, topic, { partitions: 1 })
  const put = async (...more: readonly string[]) => {
    const answer = await call(url, `/v1/topics/${topic}/batches`, {
      ...json('POST', {}),
      body: `{"records":[${more.join(',')}]}`,
    })
    assert.equal(answer.status, 201)
  }
  await put(...records)
  return {
    put,
    write,
    read: (name: string) => readFileSync(join(folder, name), 'latin1'),
    group: (method = 'GET', path = '') => call(url, `/v1/topics/${topic}/groups/mailer${path}`, { method }),
    synod: (line: string) => startSynod(t, url, folder, line),
  }
}

function startSynod(t: TestContext, url: string, cwd: string, line: string) {
  const env = { PATH: process.env['PATH'], SYNOD_URL: url }
  const child = spawn(process.execPath, [MAIN, ...line.split(' ')], { cwd, env, detached: true })
  t.after(() => child.kill('SIGKILL'))
  const said = { out: '', err: '' }
  child.stdout.on('data', (data: Buffer) => (said.out += data.toString()))
  child.stderr.on('data', (data: Buffer) => (said.err += data.toString()))
  return {
    child,
    said,
    code: once(child, 'close').then(([code]) => code as number),
    prints: (pattern: RegExp) => within(PATIENCE_MS, () => assert.match(said.out + said.err, pattern)),
    // A terminal signals the whole process group.
    ctrlC: () => process.kill(-child.pid!, 'SIGINT'),
  }
}

/** The first worker is killed in the middle of record 2, together with its command. A second one finishes the topic. */
async function killWorker(t: TestContext, url: string, mode: string): Promise<void> {
  const topic = `crash-${mode}`
  const offsets = ['0', '1', '2', '3', '4']
  const script = `[ $SYNOD_OFFSET = 2 ] && [ ! -e pid ] && echo $$ > pid && { ${GATED}; }; echo $SYNOD_OFFSET >> sent`
  const scene = await openScene(
    t,
    url,
    topic,
    offsets.map(() => '{}'),
    script,
  )
  await call(url, `/v1/topics/${topic}/groups/mailer`, json('PUT', { mode, config: { leaseMs: 5_000 } }))
  const first = scene.synod(`work ${topic} --group mailer -- ./send-mail`)
  await first.prints(/began 2/)
  await within(PATIENCE_MS, async () => assert.equal((await scene.group()).body['lag'], 3))
  first.child.kill('SIGKILL')
  await once(first.child, 'exit')
  process.kill(Number(scene.read('pid')), 'SIGKILL')
  assert.equal(scene.read('sent'), '0\n1\n')

  scene.synod(`work ${topic} --group mailer -- ./send-mail`)
  await within(PATIENCE_MS, async () => assert.equal((await scene.group()).body['lag'], 0))
  const sent = scene.read('sent').trim().split('\n')
  assert.deepEqual(mode === 'queue' ? sent.sort() : sent, offsets)
}

const CASES: Readonly<Record<string, (t: TestContext, url: string) => Promise<void>>> = {
  async 'work passes the exact value and the variables to its command'(t, url) {
    const records = [`{"key":"ada","value":${LONG_NUMBER}}`, '{"key":"\\u0000","base64":"AP8="}', '{}']
    const script =
      'cat > $SYNOD_OFFSET; echo "$SYNOD_TOPIC $SYNOD_PARTITION $SYNOD_ATTEMPT $SYNOD_RECORD_KEY/$SYNOD_RECORD_KEY_BASE64"'
    const scene = await openScene(t, url, 'orders', records, script)
    const worker = scene.synod('work orders --group mailer -- ./send-mail')
    await worker.prints(/0@2 done/)
    worker.ctrlC()
    assert.equal(await worker.code, 0)
    assert.equal(worker.said.out, 'orders 0 1 ada/YWRh\norders 0 1 /AA==\norders 0 1 /\n')
    assert.match(worker.said.err, /Stopped: 3 done\.\n$/)
    assert.deepEqual(['0', '1', '2'].map(scene.read), [LONG_NUMBER, '\x00\xff', ''])
    const { body } = await scene.group()
    assert.deepEqual([body['lag'], body['members']], [0, []])
  },

  async 'exit code 75 releases a record, and another code counts as an attempt'(t, url) {
    const script = 'echo noise; [ -e seen ] || { touch seen; exit 75; }; [ $SYNOD_ATTEMPT = 2 ] || exit 3'
    const scene = await openScene(t, url, 'codes', ['{}'], script)
    const worker = scene.synod('work codes --group mailer --mode queue --json -- ./send-mail')
    await worker.prints(/"done"/)
    assert.deepEqual(
      worker.said.out
        .trim()
        .split('\n')
        .map((line): unknown => JSON.parse(line)),
      [
        { partition: 0, offset: 0, attempt: 1, outcome: 'released', reason: 'exit code 75' },
        { partition: 0, offset: 0, attempt: 1, outcome: 'failed', reason: 'exit code 3' },
        { partition: 0, offset: 0, attempt: 2, outcome: 'done' },
      ],
    )
  },

  async 'work says that it created the group, is on standby, or is paused'(t, url) {
    const scene = await openScene(t, url, 'idle', ['{}', '{}'])
    const owner = scene.synod('work idle --group mailer --member ann -- ./send-mail')
    await owner.prints(/^Created group mailer of idle \(ordered\), .*earliest record: 2 records.*\n0@0 done/)
    await scene.synod('tail idle --group mailer --member bob').prints(/^Joined.*\nOn standby.*--mode queue/)
    assert.doesNotMatch(owner.said.err, /standby/)
    assert.match(JSON.stringify((await scene.group()).body['members']), /"ann".*"bob"/)
    await call(url, '/v1/topics/idle/groups/mailer', json('PATCH', { paused: true }))
    await scene
      .synod('work idle --group mailer -- ./send-mail')
      .prints(/paused.*synod group resume idle mailer/)
  },

  async 'the reason has the last line of standard error, even if a background process keeps it open'(t, url) {
    const script = `(${GATED}) & echo connecting >&2; echo mailbox full >&2; exit 3`
    const scene = await openScene(t, url, 'reason', ['{}'], script)
    await call(
      url,
      '/v1/topics/reason/groups/mailer',
      json('PUT', { mode: 'queue', config: { attemptsMax: 1 } }),
    )
    await scene.synod('work reason --group mailer -- ./send-mail').prints(/connecting\nmailbox full\n/)
    await within(PATIENCE_MS, async () =>
      assert.match(JSON.stringify((await scene.group('GET', '/parked')).body), /"exit code 3: mailbox full"/),
    )
  },

  async 'work explains a missing --'(t, url) {
    await startSynod(t, url, '.', 'work orders --group mailer sh -c true').prints(
      /'-c'\nOptions go before --/,
    )
  },

  async 'work and its commands continue on another broker'(t) {
    const cluster = await startDev(t)
    const [own, other] = [cluster.broker('1'), cluster.broker('2')]
    const scene = await openScene(t, other.url, 'moved', ['{}'], 'echo "at $SYNOD_URL"; exit 75')
    const worker = scene.synod(`work moved --group mailer --url ${own.url} -- ./send-mail`)
    await worker.prints(/released/)
    process.kill(own.pid, 'SIGKILL')
    await worker.prints(new RegExp(`^at (?!${own.url}$)http`, 'm'))
  },

  async 'Ctrl-C finishes the running commands and starts no more'(t, url) {
    const scene = await openScene(t, url, 'graceful', ['{}', '{}', '{}'], GATED)
    const worker = scene.synod('work graceful --group mailer --mode queue --concurrency 2 -- ./send-mail')
    await worker.prints(/began.*\nbegan/)
    worker.ctrlC()
    await worker.prints(/Waiting for 2 commands/)
    scene.write('go', '')
    assert.equal(await worker.code, 0)
    const { body } = await scene.group()
    assert.deepEqual([body['lag'], body['open']], [1, 0])
  },

  async 'a second Ctrl-C kills the command and releases its record'(t, url) {
    const scene = await openScene(t, url, 'killed', ['{}'], GATED)
    const worker = scene.synod('work killed --group mailer --mode queue -- ./send-mail')
    await worker.prints(/began/)
    worker.ctrlC()
    await worker.prints(/Waiting for 1 command/)
    // Two signals in quick succession count as one.
    await delay(SECOND_SIGNAL_AFTER_MS + 50)
    worker.ctrlC()
    assert.equal(await worker.code, 130)
    assert.equal((await scene.group('POST', '/next')).headers.get('synod-attempt'), '1')
  },

  'kill -9 of a worker of an ordered group loses no record': (t, url) => killWorker(t, url, 'ordered'),
  'kill -9 of a worker of a queue loses no record': (t, url) => killWorker(t, url, 'queue'),

  async 'a command that cannot start uses no attempt'(t, url) {
    const scene = await openScene(t, url, 'typo', ['{}'])
    const missing = scene.synod('work typo --group mailer --mode queue -- send-mail')
    assert.equal(await missing.code, 64)
    assert.match(missing.said.err, /not found.*\n.*\.\/send-mail/)
    assert.equal((await scene.group()).status, 404)
    scene.write('send-mail', '#!/no/such/shell\n')
    const broken = scene.synod('work typo --group mailer --mode queue --concurrency 2 -- ./send-mail')
    assert.equal(await broken.code, 64)
    assert.match(broken.said.err, /interpreter/)
    assert.equal((await scene.group('POST', '/next')).headers.get('synod-attempt'), '1')
  },

  async 'work stops its command when the lease is lost'(t, url) {
    const scene = await openScene(t, url, 'deleted', ['{}'], `trap 'exit 0' TERM; ${GATED}`)
    const worker = scene.synod('work deleted --group mailer -- ./send-mail')
    await worker.prints(/began/)
    await scene.group('DELETE')
    assert.equal(await worker.code, 1)
    assert.match(worker.said.err, /0@0 lost.*\nsynod: .*mailer/)
  },

  async 'tail continues at the position of its group, and does not acknowledge into a closed pipe'(t, url) {
    const scene = await openScene(t, url, 'tailed', [`{"key":"ada","value":${LONG_NUMBER}}`])
    const first = scene.synod('tail tailed --group mailer')
    await first.prints(/0@0/)
    assert.equal(first.said.out, `0@0 ada ${LONG_NUMBER}\n`)
    await once(first.child.stdout.destroy(), 'close')
    await scene.put('{"text":"b"}', '{"value":null}')
    assert.equal(await first.code, 0)
    const second = scene.synod('tail tailed --group mailer --json')
    await second.prints(/^.*"offset":1,.*"text":"b".*\n.*"value":null\}\n/)
    second.ctrlC()
    assert.equal(await second.code, 0)
    assert.equal((await scene.group()).body['lag'], 0)
  },
}

test('synod work and synod tail --group', { concurrency: true }, async (t) => {
  const broker = await launchBroker(tempDir(t))
  try {
    await Promise.all(
      Object.entries(CASES).map(([name, run]) =>
        t.test(name, { timeout: 90_000 }, (each) => run(each, broker.url)),
      ),
    )
  } finally {
    await broker.stop()
  }
})
