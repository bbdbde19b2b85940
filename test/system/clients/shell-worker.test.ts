import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { checkedApi, fields } from '../../api/http/support/open-gateway.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { createTopic, produce } from '../api.ts'

const LOOP = /^G=localhost:8080.*?^done$/ms.exec(readFileSync('docs/tutorials/groups.md', 'utf8'))![0]
const GROUP = '/v1/topics/orders/groups/shell'
/** The job 'flaky' fails once. The job 'kill PID' kills the broker before the worker can acknowledge it. */
const SEND_MAIL = `#!/bin/sh
job=$(cat)
case $job in
  flaky) mkdir failed 2>/dev/null && exit 1 ;;
  kill*) mkdir killed && kill -9 "\${job#kill }" ;;
esac
echo "$job"
`

/** Runs the loop from the manual. Returns a function that lists the finished jobs. */
function startLoop(t: TestContext, url: string): () => string[] {
  const cwd = tempDir(t)
  writeFileSync(join(cwd, 'send-mail'), SEND_MAIL, { mode: 0o755 })
  const script = LOOP.replace('8080', new URL(url).port)
  const shell = spawn('sh', ['-c', script], { cwd, detached: true, env: { PATH: process.env['PATH'] } })
  t.after(() => shell.exitCode ?? process.kill(-shell.pid!))
  let output = ''
  shell.stdout.on('data', (data: Buffer) => (output += data.toString()))
  return () => output.split('\n').slice(0, -1)
}

test('the shell loop finishes every job, although a job fails and its broker is killed', async (t) => {
  const cluster = await startDev(t)
  const [own, other] = [cluster.broker('1'), cluster.broker('2')]
  const api = checkedApi(other.url)
  await createTopic(other.url, 'orders')
  const jobs = ['a long first job', 'flaky', '', `kill ${own.pid}`, 'b', 'c']
  for (const job of jobs) assert.equal((await produce(other.url, 'orders', job)).status, 201)
  const finished = startLoop(t, own.url)
  await within(90_000, () => assert.deepEqual(new Set(finished()), new Set(jobs)))
  await within(40_000, () => api.get(GROUP).expect(fields({ mode: 'queue', lag: 0, parked: 0 })))
  assert.notEqual(cluster.broker('1').pid, own.pid)

  await produce(other.url, 'orders', 'wakes the worker')
  await within(20_000, () => assert.equal(finished().at(-1), 'wakes the worker'))
})
