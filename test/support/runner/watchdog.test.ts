import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { tempDir } from '../temp-dir.ts'
import { test } from './tiers.ts'
import { watchTests } from './watchdog.ts'

const skip = process.platform === 'linux' ? false : 'needs /proc'

test('a test that waits goes on, and one in a loop is ended and named @long', { skip }, async (t) => {
  const entry = `${tempDir(t)}/stuck.mjs`
  writeFileSync(
    entry,
    `import ${JSON.stringify(new URL('running-test.js', import.meta.url).href)}
    import { test } from 'node:test'
    process.on('SIGTERM', () => {})
    test('waits', () => new Promise((resolve) => setTimeout(resolve, 2_500)))
    test('outer', (t) => t.test('loops', () => { for (;;); }))`,
  )
  const end = watchTests(entry, 200)
  const child = spawn(process.execPath, [entry], {
    stdio: 'ignore',
    env: { ...process.env, NODE_TEST_CONTEXT: undefined },
  })
  t.after(() => child.kill('SIGKILL'))
  await once(child, 'exit')
  const { cpuMs, ...ending } = end()
  assert.ok(cpuMs > 0)
  assert.deepEqual(ending, { test: 'loops', isKilled: true })
})
