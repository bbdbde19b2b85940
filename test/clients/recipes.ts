/** Runs the Python of docs/guides/recipes.md and docs/guides/testing.md, which is why it belongs to `npm run test:clients` rather than `npm test`. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test, type TestContext } from 'node:test'
import { startFaultyProxy } from '../cli/faulty-proxy.ts'
import { snippetsOf } from '../docs/snippets.ts'
import { MAIN, startDev } from '../support/dev-cluster.ts'
import { eventually } from '../support/eventually.ts'
import { startHttpServer } from '../support/http-server.ts'
import { tempDir } from '../support/temp-dir.ts'
import { startBrowser, WITH_BROWSER } from '../system/browser/support/browser.ts'

const PYTHON = resolve('clients/python/.cache/venv/bin/python')
const PATIENCE = { timeoutMs: 60_000 }
/** Others can still read the database, so a relay gets as far as its first DELETE. */
const HOLD_WRITE_LOCK = `import sqlite3; db = sqlite3.connect("shop.db"); db.execute("BEGIN IMMEDIATE"); input("locked")`

function startPython(t: TestContext, cwd: string, args: readonly string[], env = process.env) {
  const child = spawn(PYTHON, ['-u', ...args], { cwd, env })
  t.after(() => child.kill('SIGKILL'))
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (data: Buffer) => (output += data.toString()))
  return {
    child,
    output: () => output,
    ended: once(child, 'close').then(() => output),
    prints: (pattern: RegExp) => eventually(() => assert.match(output, pattern), PATIENCE),
  }
}

test('docs/guides/recipes.md', async (t) => {
  const { url } = (await startDev(t, { brokers: 1 })).broker('1')
  const folder = tempDir(t)
  for (const { code } of snippetsOf(readFileSync('docs/guides/recipes.md', 'utf8'), ['python'])) {
    const local = code.replaceAll(/http:\/\/localhost:808\d/g, url)
    writeFileSync(join(folder, /^# (\S+)/.exec(code)![1]!), local)
  }
  const python = (...args: string[]) => startPython(t, folder, args)
  const load = (name: string, rows: string): Promise<string> => {
    writeFileSync(join(folder, name), `customer,amount\n${rows}`)
    return python('load.py', name).ended
  }

  await t.test(
    'a load continues after a bad row, stores nothing twice, and refuses a changed file',
    async () => {
      const half = 'ada,1\nbob,2\neve,3\n'.repeat(4_000)
      assert.match(await load('a.csv', `${half}ada,oops\n`), /ValueError/)
      assert.match(await load('a.csv', half + half), /^[1-9]\d+ stored, [1-9]\d+ already there/)
      assert.equal(await load('a.csv', half + half), '0 stored, 24000 already there\n')
      assert.match(await load('a.csv', `${half}ada,7\n${half}`), /idempotency-key-reused/)
    },
  )

  await t.test('the sums are exact after kill -9 of the consumer', async () => {
    for (let round = 0; round < 5; round++) {
      const consumer = python('sums.py')
      await consumer.prints(/\{/)
      consumer.child.kill('SIGKILL')
      await consumer.ended
      // Leaves work for the next round, however far this one got.
      await load(`round-${round}.csv`, 'ada,1\n')
    }
    const last = python('sums.py')
    await last.prints(/\{'ada': 8005, 'bob': 16000, 'eve': 24000\}\n$/)
    last.child.kill('SIGKILL')
  })

  await t.test('one of two copies stops, and nothing is counted twice', async () => {
    const copies = [python('sums.py'), python('sums.py')]
    for (const copy of copies) await copy.prints(/starting at/)
    await load('b.csv', 'bob,5\n')
    await eventually(() => {
      const output = copies.map((copy) => copy.output()).join('')
      assert.match(output, /Another copy/)
      assert.deepEqual(output.match(/\{.*/g), ["{'ada': 8005, 'bob': 16005, 'eve': 24000}"])
    }, PATIENCE)
  })

  const topicUrl = (topic: string): string => `${url}/v1/topics/${topic}`

  await t.test('an outbox row is stored once if its relay dies before it has deleted the row', async () => {
    const events = async (): Promise<unknown[]> => {
      const response = await fetch(`${topicUrl('shop-events')}/records?consistency=linearizable`)
      const { records = [] } = (await response.json()) as { records?: { value: { ordered: string } }[] }
      return records.map(({ value }) => value.ordered)
    }
    for (const item of ['tea', 'rice']) assert.equal(await python('order.py', item).ended, '')
    const lock = python('-c', HOLD_WRITE_LOCK)
    await lock.prints(/locked/)
    const first = python('relay.py')
    await eventually(async () => assert.deepEqual(await events(), ['tea']), PATIENCE)
    for (const { child, ended } of [first, lock]) {
      child.kill('SIGKILL')
      await ended
    }
    const second = python('relay.py')
    assert.equal(await python('order.py', 'salt').ended, '')
    await eventually(async () => assert.deepEqual(await events(), ['tea', 'rice', 'salt']), PATIENCE)
    second.child.kill('SIGKILL')
  })

  await t.test('a caller gets the result of its own job, or its error', async (t) => {
    await startPython(t, folder, ['divider.py']).prints(/ready/)
    const [result, failure] = await Promise.all(['4', '0'].map((by) => python('divide.py', '6', by).ended))
    assert.equal(result, '1.5\n')
    assert.match(failure!, /^The job has failed: ZeroDivisionError/)
  })

  await t.test('a job catches up and exits', async () => {
    assert.equal(await python('count.py').ended, '24006 sales\n')
  })

  await t.test(
    'a page gets each token once across a broken connection, and then stops',
    WITH_BROWSER,
    async (t) => {
      const proxy = await startFaultyProxy(t, url)
      const [html] = snippetsOf(readFileSync('docs/guides/recipes.md', 'utf8'), ['html'])
      const site = await startHttpServer(t, (_, response) =>
        response
          .setHeader('Content-Type', 'text/html')
          .end(html!.code.replace('http://localhost:8080', proxy.url)),
      )
      const page = await (await startBrowser(t)).newPage()
      await page.goto(site.url)
      const writer = python('answer.py')
      writer.child.stdin.write('one\ntwo\n')
      await page.locator('#answer:not(.complete)', { hasText: 'two' }).waitFor()
      const stopped = page.waitForResponse((response) => response.status() === 204)
      proxy.breakConnections()
      writer.child.stdin.end('three\n')
      assert.equal(await writer.ended, '')
      assert.equal(await page.locator('#answer.complete').textContent(), 'one\ntwo\nthree\n')
      await stopped
    },
  )
})

const MORE_TESTS = `
import pytest
from synod_client import SynodError
from synod_client.testing import start_cluster

def test_errors_and_restart():
    with pytest.raises(SynodError, match="1 to 7"), start_cluster(8):
        pass
    with start_cluster(1) as cluster:
        cluster.kill(1)
        with pytest.raises(SynodError, match="Broker 1 is not running"):
            cluster.kill(1)
        cluster.restart()
        cluster.kill(1)
        cluster.stop()
        assert not cluster.folder.exists()
        with pytest.raises(SynodError, match="has stopped"):
            cluster.restart()
`

test('docs/guides/testing.md', async (t) => {
  const [folder, temporary] = [tempDir(t), tempDir(t)]
  for (const { code } of snippetsOf(readFileSync('docs/guides/testing.md', 'utf8'), ['python']))
    writeFileSync(join(folder, /^# (\S+)/.exec(code)![1]!), code)
  writeFileSync(join(folder, 'test_more.py'), MORE_TESTS)
  const pytest = (PATH: string) =>
    startPython(t, folder, ['-m', 'pytest', '-W', 'error'], { PATH, TMPDIR: temporary }).ended
  assert.match(await pytest(folder), /The command synod is neither in node_modules nor on the PATH/)

  installSynod(folder)
  assert.match(await pytest(process.env['PATH']!), / 2 passed in /)
  assert.deepEqual(readdirSync(temporary), [])
})

test('docs/guides/schemas.md', async (t) => {
  const folder = tempDir(t)
  installSynod(folder)
  writeFileSync(join(folder, 'test_models.py'), readFileSync('clients/python/tests/models_with_broker.py'))
  assert.match(
    await startPython(t, folder, ['-m', 'pytest'], { PATH: process.env['PATH']! }).ended,
    / 4 passed in /,
  )
})

test('the tokens and the socket of clients/python/README.md', async (t) => {
  const folder = tempDir(t)
  installSynod(folder)
  writeFileSync(join(folder, 'test_tokens.py'), readFileSync('clients/python/tests/tokens_with_broker.py'))
  assert.match(
    await startPython(t, folder, ['-m', 'pytest'], { PATH: process.env['PATH']! }).ended,
    / 1 passed in /,
  )
})

function installSynod(folder: string): void {
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true })
  const command = `#!/bin/sh\nexec '${process.execPath}' '${MAIN}' "$@"\n`
  writeFileSync(join(folder, 'node_modules/.bin/synod'), command, { mode: 0o755 })
}
