import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { MAIN } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { launchBroker } from '../../support/served-broker.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { call, createTopic, json } from '../api.ts'

export type Cases = Readonly<Record<string, (t: TestContext, url: string) => Promise<void>>>

export const PATIENCE_MS = 25_000
export const LONG_NUMBER = '{"id": 12345678901234567890}'
/** Runs until the test creates the file `go`, or removes the folder. */
export const GATED = 'echo "began $SYNOD_OFFSET"; while [ -e send-mail ] && [ ! -e go ]; do sleep 0.05; done'

/** A topic with these records (as JSON), and a folder with `script` as ./send-mail. */
export async function openScene(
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
    folder,
    create: (mode: string, config: object = {}) =>
      call(url, `/v1/topics/${topic}/groups/mailer`, json('PUT', { mode, config })),
    synod: (line: string, shell?: string) => startSynod(t, url, folder, line, shell),
    work: (flags = '', shell?: string) =>
      startSynod(t, url, folder, `work ${topic} --group mailer ${flags} -- ./send-mail`, shell),
    /** The next record of a queue is this one, and it has used no attempt. */
    async assertUntouched(offset = 0) {
      const { headers } = await call(url, `/v1/topics/${topic}/groups/mailer/next?wait=20s`, {
        method: 'POST',
      })
      assert.deepEqual([headers.get('record-offset'), headers.get('synod-attempt')], [String(offset), '1'])
    },
  }
}

/** `shell` is a script that runs the command as "$@". */
export function startSynod(t: TestContext, url: string, cwd: string, line: string, shell = 'exec "$@"') {
  const env = { PATH: process.env['PATH'], SYNOD_URL: url }
  const child = spawn('/bin/sh', ['-c', shell, 'sh', process.execPath, MAIN, ...line.split(/ +/)], {
    cwd,
    env,
    detached: true,
  })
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

/** Runs the cases against one broker. */
export function testCases(title: string, cases: Cases): void {
  void test(title, { concurrency: 8 }, async (t) => {
    const broker = await launchBroker(tempDir(t))
    try {
      await Promise.all(
        Object.entries(cases).map(([name, run]) =>
          t.test(name, { timeout: 90_000 }, (each) => run(each, broker.url)),
        ),
      )
    } finally {
      await broker.stop()
    }
  })
}
