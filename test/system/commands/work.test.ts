import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { TestContext } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { SECOND_SIGNAL_AFTER_MS } from '../../../src/cli/process/signals.ts'
import { MAIN, startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { call, createTopic, json } from '../api.ts'
import {
  GATED,
  LONG_NUMBER,
  openScene,
  PATIENCE_MS,
  startSynod,
  testCases,
  type Cases,
} from './work-scene.ts'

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
  assert.equal(scene.read('sent'), '0\n1\n')

  scene.synod(`work ${topic} --group mailer -- ./send-mail`)
  await within(PATIENCE_MS, async () => assert.equal((await scene.group()).body['lag'], 0))
  const sent = scene.read('sent').trim().split('\n')
  assert.deepEqual(mode === 'queue' ? sent.sort() : sent, offsets)
}

const CASES: Cases = {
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

  async 'a command gets the headers and the content type, and can tell a tombstone from an empty value'(
    t,
    url,
  ) {
    const records = [
      '{"text":"","contentType":"text/csv","headers":{"trace-id":"a b","odd":"x\\u0000"},"headersBase64":{"raw":"/w=="}}',
      '{}',
    ]
    const script = `printf '%s|' "$SYNOD_TOMBSTONE" "$SYNOD_CONTENT_TYPE" "$SYNOD_HEADER_TRACE_ID" "$SYNOD_HEADER_ODD" \\
      "$SYNOD_HEADERS" "$SYNOD_HEADERS_BASE64" "\${SYNOD_TOPIC_ID:+id}" "\${SYNOD_SOURCE:+source}"; echo`
    const worker = (await openScene(t, url, 'headers', records, script)).work(
      '',
      'SYNOD_HEADER_ODD=stale exec "$@"',
    )
    await worker.prints(/^1.*source\|\n/m)
    assert.deepEqual(worker.said.out.split('\n'), [
      '|text/csv|a b||{"trace-id":"a b","odd":"x\\u0000"}|{"raw":"/w=="}|id|source|',
      '1||||{}|{}|id|source|',
      '',
    ])
  },

  async 'a trace goes from produce through work to the records of its command'(t, url) {
    const traceparent = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'
    const script = `echo "$TRACEPARENT/$TRACESTATE"; echo bill | '${process.execPath}' '${MAIN}' produce traced-out >&2`
    const scene = await openScene(t, url, 'traced', ['{}'], script)
    await createTopic(url, 'traced-out', { partitions: 1 })
    const traced = `echo order | TRACEPARENT=${traceparent} TRACESTATE=shop=1 "$@"`
    assert.equal(await scene.synod('produce traced', traced).code, 0)
    const worker = scene.work('', 'TRACEPARENT=é TRACESTATE=own=1 exec "$@"')
    await worker.prints(/0@1 done/)
    assert.equal(worker.said.out, `é/own=1\n${traceparent}/shop=1\n`)
    const { body } = await call(url, '/v1/topics/traced-out/records?from=earliest')
    assert.deepEqual(
      (body['records'] as { headers?: object }[]).map(({ headers }) => headers),
      [undefined, { traceparent, tracestate: 'shop=1' }],
    )
  },

  async 'a command can open its descriptors by name, and gets no input that an earlier one has left'(t, url) {
    const large = 'x'.repeat(900_000)
    const script = `set -e; [ $((SYNOD_OFFSET % 2)) = 0 ] && exit
      [ "$(uname)" != Linux ] || [ -p /dev/stdin ]
      cat /dev/stdin > /dev/stdout; echo note > /dev/stderr; echo done > /dev/fd/3`
    const scene = await openScene(t, url, 'pipes', [`{"text":"${large}"}`], script)
    await scene.put(`{"text":"${large}"}`)
    await scene.put(...Array.from({ length: 40 }, () => '{"text":"y"}'))
    const worker = scene.work()
    await worker.prints(/0@41 done/)
    worker.ctrlC()
    assert.equal(await worker.code, 0)
    assert.match(worker.said.err, /note\n0@41 done\n[^]*Stopped: 42 done\./)
    assert.ok(worker.said.out === large + 'y'.repeat(20))
  },

  async 'exit code 65 parks a record, and a command can choose how long its record is postponed'(t, url) {
    const script = `case $SYNOD_OFFSET in 0) echo 'release 10m' >&3 ;; 1) echo no address >&2; exit 65 ;; esac
      [ $SYNOD_OFFSET != 2 ] || [ -e seen ] || { touch seen; exit 75; }`
    const scene = await openScene(t, url, 'verdicts', ['{}', '{}', '{}'], script)
    const worker = scene.work('--mode queue')
    // With the default delay, 0@0 would have come again before 0@2.
    await worker.prints(/0@2 done/)
    assert.deepEqual(worker.said.err.match(/^0@[01].*/gm), [
      '0@0 released: postponed by 10 min',
      '0@1 parked: exit code 65: no address',
    ])
    assert.match(
      JSON.stringify((await scene.group('GET', '/records?state=parked')).body),
      /"exit code 65: no address"/,
    )
  },

  async 'a batch is lines of JSON, and its command can decide each record'(t, url) {
    const script = `cat > input; echo '0@1 park no stock' >&3; echo '0@2 release 1h' >&3`
    const scene = await openScene(t, url, 'batch', [`{"value":${LONG_NUMBER}}`, '{}', '{}', '{}'], script)
    const worker = scene.work('--mode queue --batch 4 --batch-wait 1m')
    await worker.prints(/0@1 parked: no stock\n0@2 released.*\n0@0 done\n0@3 done\n/)
    worker.ctrlC()
    assert.equal(await worker.code, 0)
    assert.match(
      scene.read('input'),
      /^\{"id":"0@0",.*12345678901234567890\}\}\n(\{"id":"0@[123]",.*\}\n){3}$/,
    )
    const { body } = await scene.group()
    assert.deepEqual([body['lag'], body['parked']], [1, 1])
  },

  async 'in an ordered batch, the records after a failure come again'(t, url) {
    const script = `grep -c . >> sizes; [ -e seen ] || { touch seen; echo '0@1 fail' >&3; }`
    const scene = await openScene(t, url, 'sequence', ['{}', '{}', '{}'], script)
    const worker = scene.work('--batch 10')
    await worker.prints(/0@0 done\n0@1 failed.*\n0@2 released.*\n0@1 done on attempt 2\n0@2 done\n/)
    assert.equal(scene.read('sizes'), '3\n1\n1\n')
  },

  async 'the time limit of a batch fails only the records without a line, and a last attempt is reported as parked'(
    t,
    url,
  ) {
    for (const mode of ['queue', 'ordered']) {
      const script = `echo '0@0 done' >&3; echo '0@1 park no stock' >&3; printf '0@2 done' >&3; ${GATED}`
      const scene = await openScene(t, url, `limit-${mode}`, ['{}', '{}', '{}'], script)
      const config = { timeoutMs: 2_000, maxAttempts: 1 }
      await call(url, `/v1/topics/limit-${mode}/groups/mailer`, json('PUT', { mode, config }))
      const worker = scene.work('--batch 3 --batch-wait 500ms')
      await worker.prints(/0@2 parked: stopped at the group's time limit/)
      worker.ctrlC()
      assert.equal(await worker.code, 0)
      assert.match(worker.said.err, /^0@0 done$[^]*^0@1 parked: no stock$[^]*Stopped: 1 done, 2 parked/m)
      const { body } = await scene.group('GET', '/records?state=parked')
      assert.match(JSON.stringify(body), /"offset":1,.*"no stock".*"offset":2,.*time limit.*"total":2/)
    }
  },

  async 'the time limit also ends a command that has answered all its records'(t, url) {
    const script = `trap 'echo ended; exit' TERM; echo '0@0 done' >&3; ${GATED}`
    const scene = await openScene(t, url, 'lingering', ['{}'], script)
    await call(url, '/v1/topics/lingering/groups/mailer', json('PUT', { config: { timeoutMs: 1_000 } }))
    await scene.work('--batch 1').prints(/^ended/m)
    assert.equal((await scene.group()).body['lag'], 0)
  },

  async 'a line does not count if the output before it cannot be written'(t, url) {
    const script = `${GATED}; echo result; echo '0@0 done' >&3; sleep 60`
    const scene = await openScene(t, url, 'unwritten', ['{}'], script)
    const worker = scene.work('--mode queue --batch 1')
    await worker.prints(/began/)
    await once(worker.child.stdout.destroy(), 'close')
    scene.write('go', '')
    assert.equal(await worker.code, 75)
    assert.equal((await scene.group('POST', '/next')).headers.get('synod-attempt'), '1')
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
      json('PUT', { mode: 'queue', config: { maxAttempts: 1 } }),
    )
    await scene.synod('work reason --group mailer -- ./send-mail').prints(/connecting\nmailbox full\n/)
    await within(PATIENCE_MS, async () =>
      assert.match(
        JSON.stringify((await scene.group('GET', '/records?state=parked')).body),
        /"exit code 3: mailbox full"/,
      ),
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

  async 'a command that cannot start creates no group'(t, url) {
    const scene = await openScene(t, url, 'typo', ['{}'])
    const missing = scene.synod('work typo --group mailer --mode queue -- send-mail')
    assert.equal(await missing.code, 64)
    assert.match(missing.said.err, /not found.*\n.*\.\/send-mail/)
    assert.equal((await scene.group()).status, 404)
    scene.write('send-mail', '#!/no/such/shell\n')
    const broken = scene.synod('work typo --group mailer --mode queue --concurrency 2 -- ./send-mail')
    assert.equal(await broken.code, 64)
    assert.match(broken.said.err, /interpreter/)
    assert.equal((await scene.group()).status, 404)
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

testCases('synod work and synod tail --group', CASES)
