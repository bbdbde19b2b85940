import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSynodClient } from 'synod-client'
import { exampleFile } from '../../../console/docs/render/examples.ts'
import { within } from '../../support/eventually.ts'
import { call, json } from '../../system/api.ts'
import type { GroupScene } from './group-scene.ts'
import { PATIENCE_MS } from './group-worker.ts'
import { scriptOf } from './languages.ts'

/** Runs the projection of examples/. */
export async function projection({ language, urls, topic }: GroupScene): Promise<void> {
  const source = readFileSync(exampleFile(language, 'projection'), 'utf8')
  const folder = mkdtempSync(join(tmpdir(), 'synod-projection-'))
  const local = source.replaceAll(/http:\/\/localhost:808(\d)/g, (_, index) => urls[Number(index)]!)
  writeFileSync(join(folder, 'source'), local.replaceAll(/(?<=['"])purchases(?=['"])/g, topic))
  const client = createSynodClient(urls)
  const api = (method: string, path: string, body?: object) =>
    within(PATIENCE_MS, async () => {
      const answer = await call(
        urls.at(-1)!,
        `/v1/topics/${topic}${path}`,
        body === undefined ? { method } : json(method, body),
      )
      assert.ok(answer.status < 300, JSON.stringify(answer.body))
      return answer.body
    })
  const purchase = async (key: string, count: number): Promise<void> => {
    await client.createTopic(topic, { partitions: 1 })
    await client.produce(
      topic,
      Array.from({ length: count }, () => ({ key, value: { amount: 10 } })),
    )
  }
  /** Runs the program until the group has no lag and `lastLine` is printed, or without one until it fails. */
  const run = async (lastLine?: string): Promise<string> => {
    const child = spawn('sh', [scriptOf(language, 'conformance/run'), 'program', 'source'], {
      cwd: folder,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    const closed = once(child, 'close')
    const printed = { stdout: '', stderr: '' }
    for (const name of ['stdout', 'stderr'] as const)
      child[name].on('data', (data: Buffer) => (printed[name] += data.toString()))
    try {
      await within(2 * PATIENCE_MS, async () => {
        if (lastLine === undefined)
          return assert.ok(
            child.exitCode !== null && /Keep .*seek forward to 0@7\./.test(printed.stderr),
            JSON.stringify(printed),
          )
        assert.ok(
          printed.stdout.endsWith(`${lastLine}\n`),
          `The last line is not '${lastLine}': ${JSON.stringify(printed)}`,
        )
        assert.equal((await api('GET', '/groups/totals'))['lag'], 0)
      })
      return printed.stdout
    } finally {
      child.kill('SIGKILL')
      await closed
    }
  }
  try {
    await purchase('ada', 5)
    await run('ada 50')
    await purchase('ada', 1)
    assert.equal(await run('ada 60'), 'ada 60\n')
    await api('DELETE', '')
    await purchase('bob', 7)
    await run('bob 70')
    await api('POST', '/groups/totals/seek', { to: 'earliest' })
    assert.match(await run('bob 70'), /^bob 10\n/)
    await api('POST', '/groups/totals/seek', { to: '-2' })
    assert.equal(await run(), '')
    assert.equal((await api('GET', '/groups/totals'))['lag'], 2)
    await api('POST', '/groups/totals/seek', { to: '0@7' })
    await purchase('bob', 1)
    assert.equal(await run('bob 80'), 'bob 80\n')
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
