import assert from 'node:assert/strict'
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { describe, test, type TestContext } from 'node:test'
import { lockFolder } from '../../../src/cli/dev/cluster-file.ts'
import {
  Supervisor,
  type BrokerEvent,
  type BrokerSpec,
  type SupervisorOptions,
} from '../../../src/cli/supervisor/supervisor.ts'
import { CommandError } from '../../../src/cli/process/errors.ts'
import { errorOf } from '../../support/errors.ts'
import { eventually } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { fakeBroker } from './fake-broker.ts'

const MODULE = new URL('../../../src/cli/supervisor/supervisor.js', import.meta.url).href
const LOCK_MODULE = new URL('../../../src/cli/dev/cluster-file.js', import.meta.url).href

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}

function supervise(
  t: TestContext,
  specs: readonly BrokerSpec[],
  options: Partial<SupervisorOptions> = {},
): { supervisor: Supervisor; events: BrokerEvent[] } {
  const events: BrokerEvent[] = []
  const onEvent = (event: BrokerEvent): void => void events.push(event)
  const supervisor = new Supervisor(specs, {
    restartDelayMs: undefined,
    killAfterMs: 5_000,
    onEvent,
    ...options,
  })
  t.after(() => {
    supervisor.kill()
  })
  return { supervisor, events }
}

function pids(supervisor: Supervisor): number[] {
  return supervisor.running.map(({ pid }) => pid)
}

describe('Supervisor', () => {
  test('a process that cannot be spawned ends once, so that only one restart follows', async (t) => {
    let closed: Promise<unknown> | undefined
    const onSpawn = (_id: string, child: ChildProcess): void => {
      closed = new Promise((resolve) => child.on('close', () => setImmediate(resolve)))
    }
    const folder = tempDir(t)
    const spec = { ...fakeBroker(folder, '1'), command: join(folder, 'missing') }
    const { supervisor, events } = supervise(t, [spec], { onSpawn })
    await assert.rejects(supervisor.start(), /ENOENT/)
    await closed
    assert.deepEqual(pluck(events, 'kind'), ['ended'])
  })

  test('starts every broker, keeps their logs, and leaves none after stop', async (t) => {
    const folder = tempDir(t)
    const { supervisor, events } = supervise(t, [fakeBroker(folder, '1'), fakeBroker(folder, '2')])
    await supervisor.start()
    const started = pids(supervisor)
    assert.equal(started.length, 2)
    assert.ok(started.every(isRunning))
    assert.equal(supervisor.running[0]?.url, 'http://127.0.0.1:1')
    assert.deepEqual(pluck(events, 'kind'), ['ready', 'ready'])
    await supervisor.stop()
    assert.ok(!started.some(isRunning))
    assert.deepEqual(supervisor.running, [])
    assert.match(readFileSync(join(folder, 'broker-2.log'), 'utf8'), /a line for the log/)
  })

  test('restarts a killed broker', async (t) => {
    const { supervisor, events } = supervise(t, [fakeBroker(tempDir(t), '1')], { restartDelayMs: 10 })
    await supervisor.start()
    const [first = 0] = pids(supervisor)
    process.kill(first, 'SIGKILL')
    await eventually(() => assert.equal(events.length, 3))
    assert.deepEqual(events[1], { kind: 'ended', id: '1', pid: first, reason: 'it was killed by SIGKILL' })
    const [, , back] = events
    assert.ok(back?.kind === 'ready' && back.isRestart && back.pid !== first && isRunning(back.pid))
    await supervisor.stop()
  })

  test('does not restart a broker if restarts are disabled', async (t) => {
    const { supervisor, events } = supervise(t, [fakeBroker(tempDir(t), '1'), fakeBroker(tempDir(t), '2')])
    await supervisor.start()
    process.kill(pids(supervisor)[0] ?? 0, 'SIGKILL')
    await eventually(() => assert.equal(events.length, 3))
    assert.deepEqual(pluck(supervisor.running, 'id'), ['2'])
    await supervisor.stop()
  })

  test('restarts no broker during shutdown', async (t) => {
    const { supervisor, events } = supervise(t, [fakeBroker(tempDir(t), '1')], { restartDelayMs: 60_000 })
    await supervisor.start()
    process.kill(pids(supervisor)[0] ?? 0, 'SIGKILL')
    await eventually(() => assert.equal(events.length, 2))
    await supervisor.stop()
    assert.deepEqual(supervisor.running, [])
  })

  test('fails with the sentence, hint and code of a broker that cannot start', async (t) => {
    const { supervisor } = supervise(t, [fakeBroker(tempDir(t), '1'), fakeBroker(tempDir(t), '2', 'fails')])
    await assert.rejects(
      supervisor.start(),
      errorOf(CommandError, { exitCode: 69, message: 'Broker 2: The port is taken.', hint: 'Take another.' }),
    )
    await supervisor.stop()
    assert.deepEqual(supervisor.running, [])
  })

  test('fails if a broker exits silently or cannot be spawned', async (t) => {
    const early = supervise(t, [fakeBroker(tempDir(t), '1', 'ends-early')])
    await assert.rejects(
      early.supervisor.start(),
      /Broker 1 did not start: it exited with code 3; see .*broker-1\.log/,
    )
    const missing = supervise(t, [{ ...fakeBroker(tempDir(t), '1'), command: '/nowhere/node' }])
    await assert.rejects(missing.supervisor.start(), /Broker 1 did not start: .*ENOENT/)
  })

  test('kills a broker that ignores SIGTERM', async (t) => {
    const { supervisor } = supervise(t, [fakeBroker(tempDir(t), '1', 'stubborn')], { killAfterMs: 50 })
    await supervisor.start()
    const [pid = 0] = pids(supervisor)
    await supervisor.stop()
    assert.equal(isRunning(pid), false)
  })

  test('rotates a large log', async (t) => {
    const folder = tempDir(t)
    const log = join(folder, 'broker-1.log')
    writeFileSync(log, '')
    truncateSync(log, 17 * 1024 * 1024)
    const { supervisor } = supervise(t, [fakeBroker(folder, '1')])
    await supervisor.start()
    await supervisor.stop()
    assert.ok(existsSync(`${log}.old`))
    assert.ok(statSync(log).size < 1_000)
  })

  test('leaves no broker behind when its own process is killed with -9', async (t) => {
    const spec = fakeBroker(tempDir(t), '1', 'stubborn')
    const script = `
      const { Supervisor } = await import(${JSON.stringify(MODULE)})
      const onEvent = (event) => console.log(event.pid)
      await new Supervisor([${JSON.stringify(spec)}], { restartDelayMs: 10, killAfterMs: 5000, onEvent }).start()`
    const parent = spawn(process.execPath, ['--input-type=module', '-e', script], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const [line] = (await once(createInterface({ input: parent.stdout }), 'line')) as [string]
    const pid = Number(line)
    assert.ok(pid > 0 && isRunning(pid))
    parent.kill('SIGKILL')
    await eventually(() => assert.equal(isRunning(pid), false))
  })

  test('does not restart a removed broker', async (t) => {
    const { supervisor, events } = supervise(t, [fakeBroker(tempDir(t), '1', 'removed')], {
      restartDelayMs: 1,
    })
    await supervisor.start()
    await eventually(() => assert.equal(events.at(-1)?.kind, 'removed'))
    assert.deepEqual(pluck(events, 'kind'), ['ready', 'removed'])
  })

  test('neither fails nor restarts if a broker was removed while it was down', async (t) => {
    const { supervisor, events } = supervise(t, [fakeBroker(tempDir(t), '1', 'removed-before')], {
      restartDelayMs: 1,
    })
    await supervisor.start()
    assert.deepEqual(pluck(events, 'kind'), ['removed'])
    assert.deepEqual(supervisor.running, [])
  })
})

test('the lock of a folder is not held by a process that was killed', async (t) => {
  const folder = tempDir(t)
  const script = `await (await import(${JSON.stringify(LOCK_MODULE)})).lockFolder(${JSON.stringify(folder)}); console.log('held'); setInterval(() => {}, 1000)`
  const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  await once(child.stdout, 'data')
  await assert.rejects(lockFolder(folder), CommandError)
  child.kill('SIGKILL')
  await once(child, 'close')
  assert.ok(existsSync(join(folder, 'dev.sock')))
  await (await lockFolder(folder)).release()
})
